// Package catrust verifies certificates against a cluster's CA, for nodes and for their clients.
package catrust

import (
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// TrustCA returns the configuration to call any member of a cluster with, whose CA
// has the fingerprint. Another server gives an error of [store.KindDenied].
func TrustCA(fingerprint []byte) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		NextProtos: []string{"h2"},
		// The chain is checked below against the pinned CA instead of a name.
		InsecureSkipVerify: true,
		VerifyConnection:   func(s tls.ConnectionState) error { return verifyServer(s, fingerprint) },
	}
}

// verifyServer accepts a leaf signed by the CA of a fingerprint. The server sends
// its CA behind its leaf for this.
func verifyServer(s tls.ConnectionState, fingerprint []byte) error {
	err := fmt.Errorf("the server does not belong to the cluster of this join token or fingerprint")
	for _, ca := range s.PeerCertificates {
		fp := sha256.Sum256(ca.Raw)
		if subtle.ConstantTimeCompare(fp[:], fingerprint) != 1 {
			continue
		}
		pool := x509.NewCertPool()
		pool.AddCert(Undated(ca))
		err = VerifyChain(s.PeerCertificates, x509.VerifyOptions{Roots: pool})
		break
	}
	if err != nil {
		return &store.Error{Op: "verify server", Kind: store.KindDenied, Err: err}
	}
	return nil
}

// VerifyChain checks that chain[0] leads to one of the roots through the rest.
func VerifyChain(chain []*x509.Certificate, opts x509.VerifyOptions) error {
	opts.Intermediates = x509.NewCertPool()
	for _, c := range chain[1:] {
		opts.Intermediates.AddCert(Undated(c))
	}
	_, err := chain[0].Verify(opts)
	return err
}

// Undated returns a CA's certificate as one that is always valid. The trust in a CA ends with its
// rotation. If its dates counted, one that was made under a wrong clock would cut all connections,
// and with them the quorum that could replace it.
func Undated(ca *x509.Certificate) *x509.Certificate {
	always := *ca
	always.NotBefore, always.NotAfter = time.Time{}, time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)
	return &always
}
