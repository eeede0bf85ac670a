package nbdauth

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"net"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/xgcm"
)

// Authority issues the certificates of clients, and of nodes that were given none, and knows
// whom a client's stands for. Its methods may be called concurrently.
type Authority struct {
	users  *iam.Service
	cert   *x509.Certificate
	key    *ecdsa.PrivateKey
	sealer *xgcm.Key
}

// skew is for how long a certificate is valid before it was made: clocks differ.
const skew = time.Hour

// NewAuthority returns the same authority, byte for byte, wherever it is given the same key.
func NewAuthority(users *iam.Service, clusterKey [32]byte) (*Authority, error) {
	secret, err := hkdf.Key(sha256.New, clusterKey[:], nil, "cairn nbd authority v1", 32+xgcm.KeySize)
	if err != nil {
		return nil, err
	}
	a := &Authority{users: users, sealer: xgcm.New([xgcm.KeySize]byte(secret[32:]))}
	if a.key, err = ecdsa.ParseRawPrivateKey(elliptic.P256(), secret[:32]); err != nil {
		return nil, fmt.Errorf("derive the authority of NBD: %w", err)
	}
	self := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "cairn volumes CA"},
		NotBefore: time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // RFC 5280: never
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(nil, self, self, a.key.Public(), a.key) // RFC 6979, for want of randomness
	if err != nil {
		return nil, err
	}
	a.cert, err = x509.ParseCertificate(der)
	return a, err
}

// Certificate returns the authority's own.
func (a *Authority) Certificate() *x509.Certificate { return a.cert }

// sign completes and signs the certificate of one end of a connection.
func (a *Authority) sign(c *x509.Certificate, use x509.ExtKeyUsage, key crypto.PublicKey) (*x509.Certificate, error) {
	c.NotBefore, c.BasicConstraintsValid = clustertime.Now().Add(-skew), true
	c.ExtKeyUsage = []x509.ExtKeyUsage{use}
	c.KeyUsage = x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment // QEMU before 10.1 wants both
	der, err := x509.CreateCertificate(rand.Reader, c, a.cert, key, a.key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

// ServerCertificate is a [tls.Config.GetCertificate]. It makes one for the name and the address
// that the client dialled: the authority is trusted for this cluster's volumes only, which any
// node may serve under any name, a balancer's too.
func (a *Authority) ServerCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	c := &x509.Certificate{Subject: pkix.Name{CommonName: "cairn volumes"}, NotAfter: clustertime.Now().Add(skew)}
	if local, ok := hello.Conn.LocalAddr().(*net.TCPAddr); ok {
		c.IPAddresses = append(c.IPAddresses, local.IP)
	}
	if ip := net.ParseIP(hello.ServerName); ip != nil {
		c.IPAddresses = append(c.IPAddresses, ip)
	} else if hello.ServerName != "" {
		c.DNSNames = []string{hello.ServerName}
	}
	if c, err = a.sign(c, x509.ExtKeyUsageServerAuth, key.Public()); err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{c.Raw}, PrivateKey: key, Leaf: c}, nil
}
