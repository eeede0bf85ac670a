package oidctest

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
)

// grant is what an authorization code stands for.
type grant struct{ challenge, redirectURI, token string }

// Authorize is what happens when a person signs in at the URL to which a client has sent them. It
// returns the URL to which the issuer sends them back. claims are as for [Issuer.Token].
func (i *Issuer) Authorize(request, subject string, claims map[string]any) (string, error) {
	rest, ours := strings.CutPrefix(request, i.URL+"/authorize?")
	q, err := url.ParseQuery(rest)
	if !ours || err != nil || q.Get("response_type") != "code" || q.Get("code_challenge_method") != "S256" || !strings.Contains(q.Get("scope"), "openid") {
		return "", fmt.Errorf("not an authorization request with PKCE: %q", request)
	}
	all := map[string]any{"aud": q.Get("client_id"), "nonce": q.Get("nonce")}
	code := rand.Text()
	maps.Copy(all, claims)
	i.grants.Store(code, grant{q.Get("code_challenge"), q.Get("redirect_uri"), i.Token(subject, all)})
	return q.Get("redirect_uri") + "?" + url.Values{"code": {code}, "state": {q.Get("state")}}.Encode(), nil
}

// redeem is the token endpoint.
func (i *Issuer) redeem(w http.ResponseWriter, r *http.Request) {
	found, _ := i.grants.LoadAndDelete(r.PostFormValue("code"))
	g, ok := found.(grant)
	sum := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
	if !ok || g.challenge != base64.RawURLEncoding.EncodeToString(sum[:]) || g.redirectURI != r.PostFormValue("redirect_uri") {
		http.Error(w, `{"error": "invalid_grant"}`, http.StatusBadRequest)
		return
	}
	_ = json.NewEncoder(w).Encode(map[string]string{"id_token": g.token})
}
