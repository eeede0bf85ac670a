package server

import (
	"bytes"
	"crypto/tls"
	"net"
	"os"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/pki"
	pb "github.com/cairn-storage/cairn/proto"
)

// reissueAfter is the age at which the admin API gets a new certificate from the cluster's CA. It
// is short, so that the certificate follows the host's addresses.
const reissueAfter = time.Hour

// issuedCertificate is the admin API's certificate when the operator gave none.
type issuedCertificate struct {
	node     *node.Node
	settings *config.Config

	mu      sync.Mutex
	current *tls.Certificate
	ca      []byte
	issued  time.Time
}

func (c *issuedCertificate) get(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	ca := c.node.CA()
	if time.Since(c.issued) < reissueAfter && bytes.Equal(ca, c.ca) && !pki.Lapsed(c.current.Leaf, time.Now()) {
		return c.current, nil
	}
	cert, err := c.node.SignServer(c.hosts())
	if err == nil {
		c.current = cert
		c.ca = ca
		c.issued = time.Now()
		return cert, nil
	}
	// A node without the cluster map cannot sign. Its own certificate names no host, but satisfies
	// clients that know the CA's fingerprint.
	creds, err := c.node.Credentials()
	if err != nil {
		return nil, err
	}
	return creds.TLS().GetCertificate(hello)
}

// hosts returns the names and addresses by which clients may reach this host.
func (c *issuedCertificate) hosts() []string {
	name, _ := os.Hostname()
	hosts := append([]string{"localhost", "127.0.0.1", "::1", name, c.settings.Name}, c.settings.Domains...)
	for _, addr := range []string{c.settings.Advertise, c.settings.Admin} {
		host, _, _ := net.SplitHostPort(addr)
		hosts = append(hosts, host)
	}
	addrs, _ := net.InterfaceAddrs()
	for _, a := range addrs {
		if ip, ok := a.(*net.IPNet); ok && ip.IP.IsGlobalUnicast() {
			hosts = append(hosts, ip.IP.String())
		}
	}
	return hosts
}

func (s *Server) adminTLS() (*tls.Config, error) {
	set := &s.cfg.Settings
	cert, err := s.loadCertificate("admin", set.AdminTLS.Cert, set.AdminTLS.Key)
	if cert != nil || err != nil {
		return cert.TLS(), err
	}
	issued := &issuedCertificate{node: s.node, settings: set}
	return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"}, GetCertificate: issued.get}, nil
}

// report adds the services' part to the node's report. It is called once all have started.
func (s *Server) report(r *pb.ReportReply) {
	for name, cert := range s.certs {
		r.CertificateStart[name], r.CertificateExpiry[name] = cert.NotBefore().Unix(), cert.NotAfter().Unix()
	}
	s.reportJournals(r)
	s.reportListeners(r)
	s.checks.report(r)
}
