package nbdauth

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/store"
)

// How long an issued certificate is valid, unless its credentials expire before.
const (
	MinLife     = 15 * time.Minute
	DefaultLife = 12 * time.Hour
	MaxLife     = 30 * 24 * time.Hour
)

// An issued certificate has the URI "cairn:" and, in base64 for URLs, u8 format | sealed
// [iam.Reference] as JSON. It is bound to the certificate's key, so that no authority can move
// it to another.
const (
	referenceScheme = "cairn"
	referenceFormat = 1
)

// Issue returns a certificate with which the holder of a key is the caller, as far as NBD goes.
// The key is a SubjectPublicKeyInfo in DER. Error: [store.KindInvalid].
func (a *Authority) Issue(who *iam.Identity, publicKey []byte, life time.Duration) (*x509.Certificate, error) {
	if life < MinLife || life > MaxLife {
		return nil, store.Errorf(store.KindInvalid, "issue certificate", "a certificate can be valid for 15 minutes to 30 days, not %v", life)
	}
	key, err := x509.ParsePKIXPublicKey(publicKey)
	if err == nil && strong(key) {
		publicKey, err = x509.MarshalPKIXPublicKey(key) // as the certificate will have it
	}
	if err != nil || !strong(key) {
		return nil, store.Errorf(store.KindInvalid, "issue certificate", "the public key must be ECDSA of 256 bits or more, Ed25519, or RSA of 2048 to 4096 bits")
	}
	reference, err := json.Marshal(who.Reference())
	if err != nil {
		return nil, err
	}
	sealed := a.sealer.Seal([]byte{referenceFormat}, reference, publicKey)
	name := who.ARN()
	c := &x509.Certificate{
		Subject:  pkix.Name{CommonName: name[max(len(name)-64, 0):]}, // for people; RFC 5280 allows no more
		URIs:     []*url.URL{{Scheme: referenceScheme, Opaque: base64.RawURLEncoding.EncodeToString(sealed)}},
		NotAfter: clustertime.Now().Add(life),
	}
	if who.Session != nil && who.Session.Expires.Before(c.NotAfter) {
		c.NotAfter = who.Session.Expires
	}
	return a.sign(c, x509.ExtKeyUsageClientAuth, key)
}

func strong(key crypto.PublicKey) bool {
	switch k := key.(type) {
	case *ecdsa.PublicKey:
		return k.Params().BitSize >= 256
	case *rsa.PublicKey:
		return k.N.BitLen() >= 2048 && k.N.BitLen() <= 4096
	case ed25519.PublicKey:
		return true
	}
	return false
}

// Identify returns whom a certificate that was verified stands for now. That is what its URI
// says, if it has one of "cairn:" or "arn:"; else its common name, an ARN or the name of an
// account. Whom there is not, or no more, is [store.KindDenied].
func (a *Authority) Identify(ctx context.Context, c *x509.Certificate) (who *iam.Identity, err error) {
	var uris []*url.URL
	for _, u := range c.URIs {
		if u.Scheme == referenceScheme || u.Scheme == "arn" {
			uris = append(uris, u)
		}
	}
	switch name := c.Subject.CommonName; {
	case len(uris) > 1:
		return nil, nobody(c, "it names several principals")
	case len(uris) == 1 && uris[0].Scheme == referenceScheme:
		who, err = a.issuedTo(ctx, c, uris[0].Opaque)
	case len(uris) == 1:
		who, err = a.users.ByARN(ctx, uris[0].String())
	case strings.HasPrefix(name, "arn:"):
		who, err = a.users.ByARN(ctx, name)
	default:
		who, err = a.account(ctx, c)
	}
	if store.Is(err, store.KindNotFound) {
		return nil, nobody(c, "its account, user, role or access key does not exist or is not active")
	}
	return who, err
}

func (a *Authority) issuedTo(ctx context.Context, c *x509.Certificate, text string) (*iam.Identity, error) {
	sealed, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(sealed) == 0 || sealed[0] != referenceFormat {
		return nil, nobody(c, "this version cannot read it")
	}
	var r iam.Reference
	if plain, ok := a.sealer.Open(sealed[1:], c.RawSubjectPublicKeyInfo); !ok || json.Unmarshal(plain, &r) != nil {
		return nil, nobody(c, "this cluster did not issue it")
	}
	return a.users.Resolve(ctx, r, clustertime.Now())
}

func (a *Authority) account(ctx context.Context, c *x509.Certificate) (*iam.Identity, error) {
	account, err := a.users.Find(ctx, c.Subject.CommonName)
	if err != nil {
		return nil, err
	}
	if account.Name != c.Subject.CommonName {
		return nil, nobody(c, "its common name must be the name of the account")
	}
	return a.users.Resolve(ctx, iam.Reference{Account: account.Name, CanonicalID: account.CanonicalID}, clustertime.Now())
}

func nobody(c *x509.Certificate, why string) error {
	return &store.Error{
		Op: "identify client", Kind: store.KindDenied, Resource: fmt.Sprintf("%.80q", c.Subject.CommonName),
		Hint: "the certificate does not identify a principal: " + why,
	}
}
