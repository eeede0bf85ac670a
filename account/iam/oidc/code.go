package oidc

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// Client is an application that signs people in by the authorization code flow with PKCE.
// Source: OpenID Connect Core 1.0, 3.1; RFC 7636.
type Client struct {
	Provider
	ID, Secret string // a public client has no secret
	Scopes     []string
}

// Attempt is what a client must remember, and keep secret, between [Verifier.Begin] and
// [Verifier.Redeem].
type Attempt struct{ State, Nonce, CodeVerifier, RedirectURI string }

// Begin returns the provider's URL at which a person signs in.
func (v *Verifier) Begin(ctx context.Context, c Client, redirectURI string) (string, Attempt, error) {
	a := Attempt{rand.Text(), rand.Text(), rand.Text() + rand.Text(), redirectURI}
	ctx, cancel := context.WithTimeout(ctx, fetchTime)
	defer cancel()
	d, err := v.discover(ctx, c.Provider)
	if err != nil {
		return "", a, err
	}
	u, err := url.Parse(d.Authorization)
	if err != nil || u.Scheme != "https" && (u.Scheme != "http" || !strings.HasPrefix(c.Issuer, "http://")) {
		return "", a, fmt.Errorf("%w: its authorization_endpoint is not an https URL", ErrUnreachable)
	}
	challenge := sha256.Sum256([]byte(a.CodeVerifier))
	query := u.Query()
	for name, value := range map[string]string{
		"response_type": "code", "client_id": c.ID, "redirect_uri": redirectURI, "scope": strings.Join(c.Scopes, " "),
		"state": a.State, "nonce": a.Nonce, "code_challenge": base64.RawURLEncoding.EncodeToString(challenge[:]), "code_challenge_method": "S256",
	} {
		query.Set(name, value)
	}
	u.RawQuery = query.Encode()
	return u.String(), a, nil
}

// Redeem exchanges an authorization code for an ID token. The caller has compared the attempt's
// state, and passes the token to [Verifier.Verify] and its claims to [Attempt.Check].
func (v *Verifier) Redeem(ctx context.Context, c Client, a Attempt, code string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTime)
	defer cancel()
	d, err := v.discover(ctx, c.Provider)
	if err != nil {
		return "", err
	}
	form := url.Values{
		"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {a.RedirectURI}, "client_id": {c.ID}, "code_verifier": {a.CodeVerifier},
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, d.Token, strings.NewReader(form.Encode()))
	if err != nil {
		return "", errors.New("the provider's token_endpoint is not a URL")
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if c.Secret != "" {
		r.SetBasicAuth(url.QueryEscape(c.ID), url.QueryEscape(c.Secret))
	}
	var reply struct {
		Token string `json:"id_token"`
	}
	if err := v.send(r, c.Provider, &reply); err != nil {
		return "", fmt.Errorf("the provider did not redeem the code: %w", err)
	}
	return reply.Token, nil
}

// Check rejects a token that was not issued for this attempt.
func (a Attempt) Check(c *Claims) error {
	nonce, err := c.Strings("nonce")
	if err == nil && (len(nonce) != 1 || nonce[0] != a.Nonce) {
		return invalid("it was issued for another sign-in")
	}
	return err
}
