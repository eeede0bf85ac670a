package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"strings"
	"time"
)

// maxLinks is how many rotations a client that trusts an earlier CA can follow.
const maxLinks = 3

// Rotate returns the next CA, and the links that nodes send with its certificates. A link is a CA's
// certificate signed by its predecessor, followed by the predecessor's own, so a client that
// trusts only the predecessor accepts the new certificates. links are those of this CA.
func (ca *CA) Rotate(links []byte, now time.Time) (next *CA, nextLinks []byte, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	// OpenSSL takes a certificate whose subject is its issuer for a root, so the names must differ.
	next, err = selfSign(key, template(caName+" "+rand.Text()[:8], now, caLife))
	if err != nil {
		return nil, nil, err
	}
	link := *next.cert
	link.SerialNumber = template("", now, 0).SerialNumber
	der, err := x509.CreateCertificate(rand.Reader, &link, ca.cert, key.Public(), ca.key)
	if err != nil {
		return nil, nil, err
	}
	nextLinks = append(encodeCert(der), encodeCert(ca.cert.Raw)...)
	for range 2 * (maxLinks - 1) {
		var block *pem.Block
		block, links = pem.Decode(links)
		if block != nil {
			nextLinks = append(nextLinks, encodeCert(block.Bytes)...)
		}
	}
	return next, nextLinks, nil
}

// SignServer returns a new key with a certificate for host names and IP addresses. It is no
// certificate of a node: it cannot be used to call one, or to answer as one.
func (ca *CA) SignServer(hosts []string, links []byte, now time.Time, others ...time.Time) (*tls.Certificate, error) {
	key, keyPEM, err := NewKey()
	if err != nil {
		return nil, err
	}
	tmpl := template("cairn admin API", now, NodeLife, others...)
	tmpl.KeyUsage = x509.KeyUsageDigitalSignature
	tmpl.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			tmpl.IPAddresses = append(tmpl.IPAddresses, ip)
		} else if isHostName(host) {
			tmpl.DNSNames = append(tmpl.DNSNames, host)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, ca.cert, key.Public(), ca.key)
	if err != nil {
		return nil, fmt.Errorf("sign a server certificate: %w", err)
	}
	pair, err := tls.X509KeyPair(append(append(encodeCert(der), links...), ca.CertPEM...), keyPEM)
	return &pair, err
}

// isHostName rejects what a certificate cannot hold, and the names by which nodes know each other.
func isHostName(s string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyz0123456789-._"
	s = strings.ToLower(s)
	return s != "" && strings.Trim(s, allowed) == "" && !(strings.HasPrefix(s, "node-") && strings.HasSuffix(s, ".cairn"))
}

// IsClusterCA reports whether a certificate is named like that of a cluster's CA.
func IsClusterCA(c *x509.Certificate) bool {
	return c.IsCA && strings.HasPrefix(c.Subject.CommonName, caName)
}
