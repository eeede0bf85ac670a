package ec2

import (
	"cmp"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"time"

	"github.com/cairn-storage/cairn/blockapi/nbdauth"
	"github.com/cairn-storage/cairn/store"
)

// NBD is where this process serves volumes with TLS.
type NBD struct {
	Address   string
	Authority *nbdauth.Authority
	// Roots returns the authorities by which clients know the nodes and their own certificates.
	Roots func() []*x509.Certificate
}

// clientCertificate is the answer of CreateClientCertificate. Certificates are PEM.
type clientCertificate struct {
	head
	Certificate string  `xml:"certificate"`
	Authorities string  `xml:"authorities"`
	Principal   string  `xml:"principal"`
	Expiration  *string `xml:"expiration"`
	Address     string  `xml:"nbdAddress"`
}

// createClientCertificate is Cairn's own action: it gives the caller's credentials the form
// that clients of NBD can show. PublicKey is a SubjectPublicKeyInfo in base64.
func createClientCertificate(q *request) (result, error) {
	life := cmp.Or(time.Duration(q.num("DurationSeconds"))*time.Second, nbdauth.DefaultLife)
	key, err := base64.StdEncoding.DecodeString(q.need("PublicKey"))
	if err != nil {
		q.fail("InvalidParameterValue", "The parameter PublicKey must be base64.")
	}
	if err := q.describe(); err != nil {
		return nil, err
	}
	if q.nbd == nil {
		return nil, apiError("UnsupportedOperation", "This node does not serve NBD with TLS, so it does not issue certificates. See nbd_tls in its configuration.")
	}
	who := q.caller.Who
	c, err := q.nbd.Authority.Issue(who, key, life)
	if err != nil {
		return nil, err
	}
	return &clientCertificate{
		Certificate: inPEM(c), Authorities: inPEM(q.nbd.Roots()...), Principal: who.ARN(),
		Expiration: stamp(store.TimeOf(c.NotAfter)), Address: q.nbd.Address,
	}, nil
}

func inPEM(all ...*x509.Certificate) (text string) {
	for _, c := range all {
		text += string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))
	}
	return text
}
