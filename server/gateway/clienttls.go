package gateway

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/nbdauth"
	"github.com/cairn-storage/cairn/store"
)

// ClientTLS is TLS with clients that prove who they are, see package nbdauth. With the zero
// value, the certificates of both ends are the cluster's own.
type ClientTLS struct {
	cert    *Certificate   // nil: the cluster makes one
	clients *x509.CertPool // the operator's authorities; nil: none
}

// LoadClientTLS takes the server's certificate, which may be nil, and reads the authorities
// that sign clients' certificates besides the cluster: a PEM file, or "" for none.
func LoadClientTLS(cert *Certificate, clientsFile string) (*ClientTLS, error) {
	t := &ClientTLS{cert: cert}
	if clientsFile == "" {
		return t, nil
	}
	pem, err := os.ReadFile(clientsFile)
	if err != nil {
		return nil, fmt.Errorf("client CA certificates: %w (see nbd_tls in the configuration)", err)
	}
	if t.clients = x509.NewCertPool(); !t.clients.AppendCertsFromPEM(pem) {
		return nil, &store.Error{Op: "read client CA certificates", Kind: store.KindInvalid, Resource: clientsFile, Hint: "it contains no PEM certificate"}
	}
	return t, nil
}

// policy is what an NBD server does with t, which may be nil.
func (t *ClientTLS) policy(exports *nbdauth.Exports) nbd.TLS {
	if t == nil {
		return nbd.TLS{}
	}
	cfg := &tls.Config{
		GetCertificate: exports.Authority.ServerCertificate,
		ClientAuth:     tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool(),
	}
	if t.cert != nil {
		cfg.GetCertificate = t.cert.TLS().GetCertificate
	}
	if t.clients != nil {
		cfg.ClientCAs = t.clients.Clone()
	}
	cfg.ClientCAs.AddCert(exports.Authority.Certificate())
	return nbd.TLS{Policy: nbd.TLSRequired, Config: cfg, Refused: exports.Refused}
}

// roots returns the authorities that a client with an issued certificate needs: the cluster's,
// against which QEMU checks that, and those in the file of the server's certificate.
func (t *ClientTLS) roots(a *nbdauth.Authority) []*x509.Certificate {
	all := []*x509.Certificate{a.Certificate()}
	if t.cert == nil {
		return all
	}
	for _, der := range t.cert.current.Load().Certificate {
		if c, err := x509.ParseCertificate(der); err == nil && c.IsCA {
			all = append(all, c)
		}
	}
	return all
}
