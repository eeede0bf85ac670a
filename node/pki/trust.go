package pki

import (
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"fmt"

	"github.com/cairn-storage/cairn/store"
)

// Fingerprint returns the SHA-256 of a CA's certificate (PEM), by which those know
// it who are not members.
func Fingerprint(caPEM []byte) ([]byte, error) {
	cert, err := parseCert(caPEM)
	if err != nil {
		return nil, err
	}
	fp := sha256.Sum256(cert.Raw)
	return fp[:], nil
}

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
		pool.AddCert(undated(ca))
		err = verifyChain(s.PeerCertificates, x509.VerifyOptions{Roots: pool})
		break
	}
	if err != nil {
		return &store.Error{Op: "verify server", Kind: store.KindDenied, Err: err}
	}
	return nil
}
