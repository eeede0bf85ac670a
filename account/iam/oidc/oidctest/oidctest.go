// Package oidctest is an issuer of OpenID Connect for tests: HTTPS on the loopback, discovery, a
// set of keys, and tokens on demand. Who trusts it needs its thumbprint, and a guard that allows
// 127.0.0.1.
package oidctest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/oidc"
)

// ClientID is the audience of tokens that are not told another.
const ClientID = "sts.amazonaws.com"

// Issuer is a running issuer. Its methods may be called concurrently.
type Issuer struct {
	URL        string
	Name       string // the URL without https://, as ARNs and condition keys have it
	Thumbprint string
	Fetches    atomic.Int32 // of the keys
	Down       atomic.Bool  // it answers with 503

	t      testing.TB
	key    atomic.Pointer[jose.JSONWebKey]
	grants sync.Map // by authorization code
}

// New starts an issuer that ends with the test.
func New(t testing.TB) *Issuer {
	i := &Issuer{t: t}
	i.Rotate()
	server := httptest.NewUnstartedServer(i)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	i.Name = server.Listener.Addr().String() + "/realm"
	i.URL = "https://" + i.Name
	server.StartTLS()
	t.Cleanup(server.Close)
	i.Thumbprint = oidc.Thumbprint(server.Certificate())
	return i
}

// Rotate replaces the issuer's key with a new one for ES256.
func (i *Issuer) Rotate() {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(i.t, err)
	i.SetKey(jose.JSONWebKey{Key: key, KeyID: rand.Text(), Algorithm: string(jose.ES256), Use: "sig"})
}

// SetKey replaces the issuer's key.
func (i *Issuer) SetKey(k jose.JSONWebKey) { i.key.Store(&k) }

// Key returns the issuer's private key.
func (i *Issuer) Key() jose.JSONWebKey { return *i.key.Load() }

// ServeHTTP implements http.Handler.
func (i *Issuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch path := strings.TrimPrefix(r.URL.Path, "/realm"); {
	case i.Down.Load():
		w.WriteHeader(http.StatusServiceUnavailable)
	case path == "/.well-known/openid-configuration":
		_ = json.NewEncoder(w).Encode(map[string]string{"issuer": i.URL, "jwks_uri": i.URL + "/keys", "authorization_endpoint": i.URL + "/authorize", "token_endpoint": i.URL + "/token"})
	case path == "/token":
		i.redeem(w, r)
	case path == "/keys":
		i.Fetches.Add(1)
		_ = json.NewEncoder(w).Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{i.key.Load().Public()}})
	default:
		http.NotFound(w, r)
	}
}

// Token returns a token for a subject that is good for a day. The claims given are added or take
// the place of others; one that is nil is left out.
func (i *Issuer) Token(subject string, claims map[string]any) string {
	return i.SignWith(i.Key(), subject, claims)
}

// SignWith is Token with any key, in the algorithm that the key names.
func (i *Issuer) SignWith(key jose.JSONWebKey, subject string, claims map[string]any) string {
	all := map[string]any{"iss": i.URL, "sub": subject, "aud": ClientID, "iat": time.Now().Unix(), "exp": time.Now().Add(24 * time.Hour).Unix()}
	maps.Copy(all, claims)
	maps.DeleteFunc(all, func(_ string, v any) bool { return v == nil })
	payload, err := json.Marshal(all)
	require.NoError(i.t, err)
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(key.Algorithm), Key: key}, nil)
	require.NoError(i.t, err)
	signed, err := signer.Sign(payload)
	require.NoError(i.t, err)
	token, err := signed.CompactSerialize()
	require.NoError(i.t, err)
	return token
}
