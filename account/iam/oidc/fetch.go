package oidc

import (
	"context"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/json"

	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/store"
)

const (
	fetchTime   = 10 * time.Second // for both documents
	maxDocument = 256 << 10
	maxKeys     = 100 // as AWS
)

var errUntrusted = errors.New("its certificate is for another name, or is not signed by a CA that the system or a thumbprint trusts")

// endpoints are those in an issuer's discovery document.
type endpoints struct {
	Issuer        string `json:"issuer"`
	Keys          string `json:"jwks_uri"`
	Authorization string `json:"authorization_endpoint"`
	Token         string `json:"token_endpoint"`
}

func (v *Verifier) discover(ctx context.Context, p Provider) (discovery endpoints, err error) {
	if err := v.get(ctx, p, strings.TrimSuffix(p.Issuer, "/")+"/.well-known/openid-configuration", &discovery); err != nil {
		return discovery, fmt.Errorf("%w: its discovery document: %w", ErrUnreachable, err)
	}
	if discovery.Issuer != p.Issuer {
		return discovery, fmt.Errorf("%w: its discovery document names another issuer", ErrUnreachable)
	}
	return discovery, nil
}

// fetch returns the keys that an issuer signs with.
func (v *Verifier) fetch(ctx context.Context, p Provider) (keys []jose.JSONWebKey, err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTime)
	defer cancel()
	discovery, err := v.discover(ctx, p)
	if err != nil {
		return nil, err
	}
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := v.get(ctx, p, discovery.Keys, &set); err != nil {
		return nil, fmt.Errorf("%w: its jwks_uri: %w", ErrUnreachable, err)
	}
	if len(set.Keys) > maxKeys {
		return nil, fmt.Errorf("%w: it has more than %d", ErrUnreachable, maxKeys)
	}
	for _, raw := range set.Keys { // those of unknown types are skipped: RFC 7517, 5
		if k := (jose.JSONWebKey{}); k.UnmarshalJSON(raw) == nil && signs(k) {
			keys = append(keys, jose.JSONWebKey{Key: k.Key, KeyID: k.KeyID, Algorithm: k.Algorithm})
		}
	}
	return keys, nil
}

// signs reports whether a key is for signatures, strong, and not so long that it takes our time.
func signs(k jose.JSONWebKey) bool {
	_, ok := k.Key.(*ecdsa.PublicKey)
	if r, isRSA := k.Key.(*rsa.PublicKey); isRSA {
		ok = r.N.BitLen() >= 2048 && r.N.BitLen() <= 8192
	}
	return ok && (k.Use == "" || k.Use == "sig")
}

// get reads a document of JSON. Its errors are for anybody to read, so they tell nothing of the
// network or of what was answered.
func (v *Verifier) get(ctx context.Context, p Provider, url string, into any) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return errors.New("it is not an https URL")
	}
	return v.send(r, p, into)
}

// send is [Verifier.get] for any request.
func (v *Verifier) send(r *http.Request, p Provider, into any) error {
	guard, refused := v.guard, "its server does not have a public address"
	switch {
	case r.URL.Scheme == "http" && strings.HasPrefix(p.Issuer, "http://"):
		guard, refused = guard.Named(), "it is an http URL"
	case r.URL.Scheme != "https":
		return errors.New("it is not an https URL")
	}
	r.Close = true
	client := guard.Client(&tls.Config{
		InsecureSkipVerify: true, // VerifyConnection does it
		VerifyConnection:   func(c tls.ConnectionState) error { return p.trust(r.URL.Hostname(), c.PeerCertificates) },
	})
	defer client.Close()
	resp, err := client.Do(r)
	switch {
	case errors.Is(err, errUntrusted):
		return errUntrusted
	case store.ReasonOf(err) == egress.ReasonRefused:
		return errors.New(refused + "; the operator can allow its address with the setting egress_allow")
	case err != nil:
		return errors.New("the server does not respond")
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("the server responded with status %d", resp.StatusCode)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxDocument))
	if err != nil || json.Unmarshal(body, into) != nil {
		return fmt.Errorf("it is not JSON of at most %d KiB", maxDocument>>10)
	}
	return nil
}

// trust verifies a server's chain. A certificate with a thumbprint of the provider becomes an
// authority: it is not enough that the server shows it, since anybody can.
func (p Provider) trust(host string, chain []*x509.Certificate) error {
	pinned, others := x509.NewCertPool(), x509.NewCertPool()
	for _, c := range chain {
		others.AddCert(c)
		if slices.ContainsFunc(p.Thumbprints, func(t string) bool { return strings.EqualFold(t, Thumbprint(c)) }) {
			pinned.AddCert(c)
		}
	}
	for _, roots := range []*x509.CertPool{pinned, nil} {
		if _, err := chain[0].Verify(x509.VerifyOptions{DNSName: host, Roots: roots, Intermediates: others}); err == nil {
			return nil
		}
	}
	return errUntrusted
}

// Thumbprint returns that of a certificate.
func Thumbprint(c *x509.Certificate) string {
	sum := sha1.Sum(c.Raw)
	return hex.EncodeToString(sum[:])
}
