package pki

import (
	"crypto/x509"
	"encoding/pem"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/catrust"
)

// backdating is how long before it is signed a certificate becomes valid, since clocks differ.
const backdating = time.Hour

// span returns the earliest and the latest of some times.
func span(now time.Time, others ...time.Time) (earliest, latest time.Time) {
	all := []time.Time{now.Round(0)} // without the monotonic reading, which hides a step of the clock
	for _, t := range others {
		all = append(all, t.Round(0))
	}
	return slices.MinFunc(all, time.Time.Compare), slices.MaxFunc(all, time.Time.Compare)
}

func undatedPool(caPEM []byte) *x509.CertPool {
	pool := x509.NewCertPool()
	for block, rest := pem.Decode(caPEM); block != nil; block, rest = pem.Decode(rest) {
		if ca, err := x509.ParseCertificate(block.Bytes); err == nil {
			pool.AddCert(catrust.Undated(ca))
		}
	}
	return pool
}

// Dates returns when the first certificate in a PEM text becomes valid, and when it expires.
func Dates(certPEM []byte) (start, end time.Time, err error) {
	cert, err := parseCert(certPEM)
	if err != nil {
		return start, end, err
	}
	return cert.NotBefore, cert.NotAfter, nil
}

// Lapsed reports whether a certificate has expired or is not yet valid by any of the clocks.
func Lapsed(cert *x509.Certificate, now time.Time, others ...time.Time) bool {
	earliest, latest := span(now, others...)
	return earliest.Before(cert.NotBefore) || latest.After(cert.NotAfter)
}

// Now returns the time by which the certificates of others are checked.
func (c *Credentials) Now() time.Time { return c.clock() }

// NotBefore returns when the certificate becomes valid.
func (c *Credentials) NotBefore() time.Time { return c.state.Load().pair.Leaf.NotBefore }

// Lapsed reports whether the certificate is outside its dates, by the cluster time or by [Credentials.Now].
func (c *Credentials) Lapsed(clusterTime time.Time) bool {
	return Lapsed(c.state.Load().pair.Leaf, clusterTime, c.clock())
}

// Due reports whether the certificate is to be renewed: it has lapsed, [Credentials.RenewAt] has
// come, or it has dates from a wrong clock that is right again.
func (c *Credentials) Due(clusterTime time.Time) bool {
	_, latest := span(clusterTime, c.clock())
	lastsTooLong := c.state.Load().pair.Leaf.NotAfter.After(latest.Add(NodeLife + 24*time.Hour))
	return c.Lapsed(clusterTime) || !clusterTime.Before(c.RenewAt()) || lastsTooLong
}
