package pki

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/catrust"
)

// ClusterKey seals secrets at rest and authenticates join tokens. Every member
// has it.
type ClusterKey [32]byte

// NewClusterKey makes a random key.
func NewClusterKey() (ClusterKey, error) {
	var k ClusterKey
	_, err := rand.Read(k[:])
	return k, err
}

// Token is what a new node needs to join: where to ask, how to know that it is
// the right cluster, and the proof that it was invited.
type Token struct {
	Addrs   []string `json:"a"`
	CA      []byte   `json:"c"` // sha256 of the CA certificate's DER
	Expires int64    `json:"e"` // Unix seconds
	MAC     []byte   `json:"m"`

	// Only tokens from [Token.Unique] have these.
	Nonce  string `json:"n,omitempty"`
	Issued int64  `json:"i,omitempty"` // Unix milliseconds
	Once   bool   `json:"o,omitempty"` // it admits one node
}

const tokenPrefix = "cairn-join-"

// NewToken invites to the cluster until expires.
func NewToken(key ClusterKey, caPEM []byte, addrs []string, expires time.Time) (Token, error) {
	fp, err := Fingerprint(caPEM)
	if err != nil {
		return Token{}, err
	}
	t := Token{Addrs: addrs, CA: fp, Expires: expires.Unix()}
	t.MAC = t.mac(key)
	return t, nil
}

// mac covers what a member must trust; the addresses are only a hint.
func (t Token) mac(key ClusterKey) []byte {
	h := hmac.New(sha256.New, key[:])
	fmt.Fprintf(h, "cairn join v1\n%x\n%d", t.CA, t.Expires)
	if t.Nonce != "" || t.Issued != 0 || t.Once {
		fmt.Fprintf(h, "\n%q\n%d\n%t", t.Nonce, t.Issued, t.Once)
	}
	return h.Sum(nil)
}

// Unique returns a token that differs from all others, so that it can be revoked or used up by
// itself.
func (t Token) Unique(key ClusterKey, now time.Time, once bool) Token {
	t.Nonce, t.Issued, t.Once = rand.Text()[:12], now.UnixMilli(), once
	t.MAC = t.mac(key)
	return t
}

// ID names a token that [Token.Verify] has accepted, without giving it away.
func (t Token) ID() string { return fmt.Sprintf("%x", sha256.Sum256(t.MAC))[:32] }

// Verify checks a token that a joining node presented.
func (t Token) Verify(key ClusterKey, now time.Time) error {
	if !hmac.Equal(t.MAC, t.mac(key)) {
		return fmt.Errorf("the join token was not issued by this cluster; create one with `cairn node token`")
	}
	if now.Unix() > t.Expires {
		return fmt.Errorf("the join token expired at %s; create a new one with `cairn node token`",
			time.Unix(t.Expires, 0).UTC().Format(time.RFC3339))
	}
	return nil
}

// String returns the token as one word to paste.
func (t Token) String() string {
	b, _ := json.Marshal(t)
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(b)
}

// ParseToken reads what [Token.String] wrote.
func ParseToken(s string) (Token, error) {
	var t Token
	rest, ok := strings.CutPrefix(strings.TrimSpace(s), tokenPrefix)
	if !ok {
		return t, fmt.Errorf("a join token begins with %q", tokenPrefix)
	}
	b, err := base64.RawURLEncoding.DecodeString(rest)
	if err != nil {
		return t, fmt.Errorf("join token: %w; check that it was copied completely", err)
	}
	if err := json.Unmarshal(b, &t); err != nil || len(t.Addrs) == 0 {
		return t, fmt.Errorf("join token: damaged; check that it was copied completely")
	}
	return t, nil
}

// TLS returns the configuration to call a member with before one has a
// certificate: the member must show a certificate of the token's CA.
func (t Token) TLS() *tls.Config { return catrust.TrustCA(t.CA) }

// Fingerprint returns the SHA-256 of a CA's certificate (PEM), by which those know
// it who are not members.
func Fingerprint(caPEM []byte) ([]byte, error) {
	cert, err := parseCert(caPEM)
	if err != nil {
		return nil, err
	}
	fp := sha256.Sum256(cert.Raw)
	return fp[:], nil
}
