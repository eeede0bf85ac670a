package gateway

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"time"

	"cairn/blockapi/host"
	"cairn/blockapi/nbd"
	"cairn/iam"
	"cairn/store"
)

// ClientTLS is TLS with clients that prove who they are: the common name of a client's
// certificate is that of a user, who may use his own volumes. The root user may use all.
type ClientTLS struct {
	cert    *Certificate
	clients *x509.CertPool
}

// LoadClientTLS reads the authorities that sign clients' certificates, a PEM file.
// Without a certificate of the server's own there is no TLS.
func LoadClientTLS(cert *Certificate, clientsFile string) (*ClientTLS, error) {
	if cert == nil {
		return nil, nil
	}
	pem, err := os.ReadFile(clientsFile)
	if err != nil {
		return nil, fmt.Errorf("authorities of clients: %w (see nbd_tls in the configuration)", err)
	}
	t := &ClientTLS{cert, x509.NewCertPool()}
	if !t.clients.AppendCertsFromPEM(pem) {
		return nil, &store.Error{Op: "read authorities of clients", Kind: store.KindInvalid, Resource: clientsFile, Hint: "it has no certificate in PEM"}
	}
	return t, nil
}

// lookUpTime bounds the look-up of a user.
const lookUpTime = 10 * time.Second

// policy is what an NBD server does with t, which may be nil.
func (t *ClientTLS) policy(users *iam.Service) nbd.TLS {
	if t == nil {
		return nbd.TLS{}
	}
	cfg := t.cert.TLS()
	cfg.NextProtos = nil
	cfg.ClientAuth, cfg.ClientCAs = tls.RequireAndVerifyClientCert, t.clients
	return nbd.TLS{Policy: nbd.TLSRequired, Config: cfg, Identify: func(c tls.ConnectionState) (string, error) {
		ctx, cancel := context.WithTimeout(context.Background(), lookUpTime)
		defer cancel()
		return principal(ctx, users, c.PeerCertificates[0].Subject.CommonName)
	}}
}

func principal(ctx context.Context, users *iam.Service, name string) (string, error) {
	u, err := users.Find(ctx, name)
	switch {
	case err != nil:
		return "", err
	case u.Name != name || u.Removing:
		return "", &store.Error{Op: "find user", Kind: store.KindDenied, Resource: fmt.Sprintf("%.80q", name)}
	case u.Name == iam.RootAccount:
		return host.Root, nil
	}
	return u.CanonicalID, nil
}
