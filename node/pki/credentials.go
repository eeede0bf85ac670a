package pki

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/internal/catrust"
)

// Credentials are a node's certificate and key as its connections use them. They
// can be replaced while connections are made; those that exist keep what they
// began with, and TLS does not look at it again.
type Credentials struct {
	clock func() time.Time
	state atomic.Pointer[credentialState]
}

type credentialState struct {
	ca   []byte
	pool *x509.CertPool
	pair *tls.Certificate
}

// NewCredentials reads a node's certificate and key and the CA's certificate, all
// PEM. By clock the certificates of others are valid or not.
func NewCredentials(caPEM, certPEM, keyPEM []byte, clock func() time.Time) (*Credentials, error) {
	c := &Credentials{clock: clock}
	return c, c.Set(caPEM, certPEM, keyPEM)
}

// Replace has new connections use another certificate. One that does not fit its
// key, or that the CA did not sign, changes nothing.
func (c *Credentials) Replace(certPEM, keyPEM []byte) error { return c.Set(c.CA(), certPEM, keyPEM) }

// Set is [Credentials.Replace] with other CAs to trust. The first of them must have signed the
// certificate, or be linked to the one that has.
func (c *Credentials) Set(caPEM, certPEM, keyPEM []byte) error {
	ca, err := parseCert(caPEM)
	if err != nil {
		return fmt.Errorf("cluster CA certificate: %w", err)
	}
	// The CA is sent along, so that a joining node can compare it with its token.
	pair, err := tls.X509KeyPair(slices.Concat(certPEM, encodeCert(ca.Raw)), keyPEM)
	if err != nil {
		return fmt.Errorf("node certificate: %w", err)
	}
	signer := x509.NewCertPool()
	signer.AddCert(catrust.Undated(ca))
	chain, err := x509.ParseCertificates(slices.Concat(pair.Certificate...))
	if err == nil {
		// A node must start with a certificate that is outside its dates, in order to renew it.
		err = catrust.VerifyChain(chain, x509.VerifyOptions{Roots: signer, CurrentTime: pair.Leaf.NotBefore, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	}
	if err != nil {
		return fmt.Errorf("node certificate: %w", err)
	}
	c.state.Store(&credentialState{ca: caPEM, pool: undatedPool(caPEM), pair: &pair})
	return nil
}

// CA returns the certificates of the trusted CAs.
func (c *Credentials) CA() []byte { return c.state.Load().ca }

// TLS is the configuration of a member for both directions. Callers without a
// certificate are let in as far as the fabric's open methods.
//
// The trusted CAs can change, so each connection looks them up: as a server through
// GetConfigForClient, and as a client through VerifyConnection.
func (c *Credentials) TLS() *tls.Config {
	config := c.AnyMemberTLS()
	config.VerifyConnection = func(s tls.ConnectionState) error {
		if s.ServerName == "" {
			return errors.New("no node was named to verify")
		}
		return c.verifyMember(s, s.ServerName)
	}
	config.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.state.Load().pair, nil }
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return &tls.Config{
			GetCertificate: config.GetCertificate, Time: c.clock, MinVersion: config.MinVersion, NextProtos: config.NextProtos,
			ClientCAs: c.state.Load().pool, ClientAuth: tls.VerifyClientCertIfGiven, DynamicRecordSizingDisabled: true,
		}, nil
	}
	return config
}

// AnyMemberTLS is the configuration to call whichever member answers at an address.
func (c *Credentials) AnyMemberTLS() *tls.Config {
	return &tls.Config{
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c.state.Load().pair, nil },
		InsecureSkipVerify:   true, // VerifyConnection does it
		VerifyConnection:     func(s tls.ConnectionState) error { return c.verifyMember(s, "") },
		Time:                 c.clock,
		MinVersion:           tls.VersionTLS13,
		NextProtos:           []string{"h2"},
	}
}

func (c *Credentials) verifyMember(s tls.ConnectionState, name string) error {
	return catrust.VerifyChain(s.PeerCertificates, x509.VerifyOptions{Roots: c.state.Load().pool, DNSName: name, CurrentTime: c.clock()})
}

// Fingerprint returns that of the CA; see [Fingerprint].
func (c *Credentials) Fingerprint() ([]byte, error) { return Fingerprint(c.CA()) }

// RenewAt returns when the certificate is to be renewed: when two thirds of its
// life are over.
func (c *Credentials) RenewAt() time.Time {
	leaf := c.state.Load().pair.Leaf
	return leaf.NotAfter.Add(-min(leaf.NotAfter.Sub(leaf.NotBefore), backdating+NodeLife) / 3)
}

// NotAfter returns when the certificate expires.
func (c *Credentials) NotAfter() time.Time { return c.state.Load().pair.Leaf.NotAfter }
