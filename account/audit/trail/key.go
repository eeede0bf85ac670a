package trail

import (
	"context"
	"crypto"
	"crypto/md5"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// keyName holds the cluster's key for digests.
const keyName = "signing-key"

// Sealer keeps the private key from whoever reads the cluster's rows or its backups.
type Sealer interface {
	Seal(ctx context.Context, secret []byte) ([]byte, error)
	Open(ctx context.Context, sealed []byte) ([]byte, error)
}

// PublicKey verifies digests (CT-8).
type PublicKey struct {
	DER     []byte    `json:"der"` // PKCS #1
	Created time.Time `json:"created"`
}

// Fingerprint is how digests name the key.
func (k PublicKey) Fingerprint() string {
	sum := md5.Sum(k.DER)
	return hex.EncodeToString(sum[:])
}

type keyPair struct {
	Public PublicKey `json:"public"`
	Sealed []byte    `json:"sealed"` // the private key in PKCS #1
}

// PublicKeys returns the keys that have signed digests in this cluster: none before the first.
func (r *Registry) PublicKeys(ctx context.Context) ([]PublicKey, error) {
	n, err := r.names.Lookup(ctx, store.NameAudit, keyName)
	if store.Is(err, store.KindNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	pair, err := decode[keyPair](n.Attrs)
	return []PublicKey{pair.Public}, err
}

// keyPair returns the cluster's, which the first caller makes.
func (r *Registry) keyPair(ctx context.Context, s Sealer, since time.Time) (keyPair, error) {
	n, err := r.names.Lookup(ctx, store.NameAudit, keyName)
	if store.Is(err, store.KindNotFound) {
		var pair keyPair
		if pair, err = newKeyPair(ctx, s, since); err == nil {
			n, err = r.names.CreateName(ctx, store.Name{Kind: store.NameAudit, Name: keyName, Attrs: encode(pair)})
		}
	}
	if err != nil && !store.Is(err, store.KindExists) {
		return keyPair{}, fmt.Errorf("get the key for digests: %w", err)
	}
	return decode[keyPair](n.Attrs)
}

func newKeyPair(ctx context.Context, s Sealer, since time.Time) (keyPair, error) {
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return keyPair{}, err
	}
	sealed, err := s.Seal(ctx, x509.MarshalPKCS1PrivateKey(private))
	return keyPair{PublicKey{x509.MarshalPKCS1PublicKey(&private.PublicKey), since}, sealed}, err
}

// sign returns a signature in hex (CT-6). The private key is open only meanwhile.
func (k keyPair) sign(ctx context.Context, s Sealer, message string) (string, error) {
	der, err := s.Open(ctx, k.Sealed)
	if err != nil {
		return "", fmt.Errorf("open the key for digests: %w", err)
	}
	defer clear(der)
	private, err := x509.ParsePKCS1PrivateKey(der)
	if err != nil {
		return "", store.Errorf(store.KindCorrupt, "open the key for digests", "%w", err)
	}
	sum := sha256.Sum256([]byte(message))
	signature, err := rsa.SignPKCS1v15(nil, private, crypto.SHA256, sum[:])
	return hex.EncodeToString(signature), err
}
