// Package oidc verifies the ID tokens of OpenID Connect issuers.
//
// A token is good if the issuer that the caller trusts signed it, with RSA or ECDSA and a key of
// the set that its discovery document names, for one of the caller's client ids, and its time has
// come and not passed. Nothing in a token chooses where keys come from.
//
// Keys are fetched over HTTPS through an [egress.Guard] and kept in memory: for ten minutes, and
// for an hour while the issuer does not answer. A token that none of them verifies has them fetched
// again, but an issuer is asked at most once in ten seconds, whatever tokens come.
//
// An issuer whose own URL is one of http may be asked without TLS, but only at addresses that the
// operator has named: whoever is on the way there can put in keys.
//
// A token may be shown any number of times while it is valid, as to AWS: the SDKs read the same
// file for each renewal.
// Source: OpenID Connect Core 1.0, 3.1.3.7; Discovery 1.0, 4; RFC 8725.
package oidc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/json"
	"github.com/go-jose/go-jose/v4/jwt"
)

// All errors of the package are one of these. Their texts hold nothing of the token.
var (
	ErrInvalid     = errors.New("the web identity token is not valid")
	ErrExpired     = errors.New("the web identity token has expired")
	ErrUnreachable = errors.New("the keys of the identity provider cannot be fetched")
)

// skew is how far the issuer's clock may be from ours.
const skew = time.Minute

// algorithms are those that AWS takes. None has a secret that the verifier knows.
var algorithms = []jose.SignatureAlgorithm{jose.RS256, jose.RS384, jose.RS512, jose.ES256, jose.ES384, jose.ES512}

// Provider is an issuer that somebody trusts.
type Provider struct {
	Issuer    string // a URL, exactly as tokens have it
	ClientIDs []string
	// Thumbprints are the SHA-1, in hex, of certificates that are trusted for the issuer's
	// servers, besides the system's authorities.
	Thumbprints []string
}

// Token is a token of which only the form is known to be good.
type Token struct {
	Issuer string // as claimed: good for finding the provider, and for nothing else
	signed *jose.JSONWebSignature
}

// Claims are what a verified token says.
type Claims struct {
	Subject   string
	ClientID  string   // the provider's that the token is for
	Audiences []string // the claim aud
	payload   map[string]json.RawMessage
}

func invalid(why string) error { return fmt.Errorf("%w: %s", ErrInvalid, why) }

// Parse reads a token in the compact form.
func Parse(token string) (*Token, error) {
	signed, err := jose.ParseSignedCompact(token, algorithms)
	if err != nil {
		return nil, invalid("it is not a JWT that is signed with RS256, RS384, RS512, ES256, ES384 or ES512")
	}
	var claimed jwt.Claims
	if json.Unmarshal(signed.UnsafePayloadWithoutVerification(), &claimed) != nil {
		return nil, invalid("its claims cannot be read")
	}
	return &Token{Issuer: claimed.Issuer, signed: signed}, nil
}

// Verify returns the claims of a token that is good at a time.
func (v *Verifier) Verify(ctx context.Context, p Provider, t *Token, now time.Time) (*Claims, error) {
	payload, err := v.open(ctx, p, t.signed, now)
	if err != nil {
		return nil, err
	}
	var std struct {
		jwt.Claims
		Party string `json:"azp"`
	}
	c := &Claims{}
	if json.Unmarshal(payload, &std) != nil || json.Unmarshal(payload, &c.payload) != nil {
		return nil, invalid("its claims cannot be read")
	}
	c.Subject, c.Audiences = std.Subject, std.Audience
	// As for AWS, the party that a token was issued to, if it names one, is its audience.
	clients := c.Audiences
	if std.Party != "" {
		clients = []string{std.Party}
	}
	client := slices.IndexFunc(clients, func(id string) bool { return slices.Contains(p.ClientIDs, id) })
	switch {
	case std.Issuer != p.Issuer:
		return nil, invalid("it was issued by a different issuer")
	case client < 0:
		return nil, invalid("incorrect token audience: its azp, or without one its aud, is not a client id of the provider")
	case std.Subject == "" || len(std.Subject) > 255 || std.Expiry == nil:
		return nil, invalid("it must have the claims exp and sub, of at most 255 characters")
	case std.NotBefore.Time().After(now.Add(skew)) || std.IssuedAt.Time().After(now.Add(skew)):
		return nil, invalid("it is not valid yet")
	case !now.Before(std.Expiry.Time().Add(skew)):
		return nil, ErrExpired
	}
	c.ClientID = clients[client]
	return c, nil
}
