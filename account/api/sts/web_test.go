package sts_test

import (
	"crypto/x509"
	"encoding/base64"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/oidc"
	"github.com/cairn-storage/cairn/account/iam/oidc/oidctest"
	"github.com/cairn-storage/cairn/internal/egress"
)

type claims = map[string]any

func TestAssumeRoleWithWebIdentity(t *testing.T) {
	e, i, other := newEnv(t), oidctest.New(t), oidctest.New(t)
	provider := e.call(e.root, "CreateOpenIDConnectProvider", "Url", i.URL, "ClientIDList.member.1", oidctest.ClientID, "ThumbprintList.member.1", i.Thumbprint).text("OpenIDConnectProviderArn")
	role := e.Role("acme", trust("Federated", provider, "sts:*", `"StringEquals":{"`+i.Name+`:sub":"ann"}`), all)
	assume := func(role, token string) answer {
		return e.call(nobody, "AssumeRoleWithWebIdentity", "RoleArn", role, "RoleSessionName", "web", "WebIdentityToken", token)
	}
	tagged := i.Token("ann", claims{"https://aws.amazon.com/tags": claims{"principal_tags": claims{"team": []string{"red"}}}})
	a := e.is("", assume(role, tagged))
	require.Equal(t, map[string]string{"team": "red"}, e.Identity(a.caller()).Principal.Tags)
	require.Equal(t, "ann", a.text("SubjectFromWebIdentityToken"))
	e.recorded("WebIdentityUser ann", tagged, a.caller().Secret, a.caller().Token)

	e.is("AccessDenied", assume(role, i.Token("bob", nil)))
	e.recorded("WebIdentityUser bob")
	e.is("AccessDenied", assume(role+"x", tagged))
	e.is("AccessDenied", assume(e.Role("acme", trust("Federated", provider, "sts:AssumeRoleWithWebIdentity", ""), all), tagged))
	e.is("AccessDenied", assume(e.Role("acme", trust("AWS", "*", "sts:*", ""), all), tagged))
	e.is("InvalidIdentityToken", assume(e.Role("other", trust("Federated", provider, "sts:*", ""), all), tagged))
	e.is("ExpiredTokenException", assume(role, i.Token("ann", claims{"exp": time.Now().Add(-time.Hour).Unix()})))

	forged := other.Key()
	forged.KeyID = i.Key().KeyID
	public, err := x509.MarshalPKIXPublicKey(new(i.Key()).Public().Key)
	require.NoError(t, err)
	ann, bob := strings.Split(i.Token("ann", nil), "."), strings.Split(i.Token("bob", nil), ".")
	for name, token := range map[string]string{
		"forged":                    i.SignWith(forged, "ann", nil),
		"changed":                   bob[0] + "." + ann[1] + "." + bob[2],
		"algorithm none":            base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`)) + "." + ann[1] + ".",
		"HS256 with the public key": i.SignWith(jose.JSONWebKey{Key: public, KeyID: forged.KeyID, Algorithm: "HS256"}, "ann", nil),
		"another audience":          i.Token("ann", claims{"aud": "shop"}),
		"another party":             i.Token("ann", claims{"azp": "shop"}),
		"another issuer":            other.Token("ann", nil),
		"issuer in another case":    i.Token("ann", claims{"iss": "https://" + strings.ToUpper(i.Name)}),
		"for other roles":           i.Token("ann", claims{"https://aws.amazon.com/roles": role + "x"}),
		"without an end":            i.Token("ann", claims{"exp": nil}),
		"too early":                 i.Token("ann", claims{"nbf": time.Now().Add(time.Hour).Unix()}),
	} {
		require.NotContains(t, e.is("InvalidIdentityToken", assume(role, token), name), token)
		require.Empty(t, e.last.Recipient, "%s: a bad token must not write into an account's audit", name)
	}
	e.call(e.root, "UpdateOpenIDConnectProviderThumbprint", "OpenIDConnectProviderArn", provider, "ThumbprintList.member.1", strings.Repeat("0", 40))
	require.Contains(t, e.is("IDPCommunicationError", assume(role, tagged)).text("Message"), "thumbprint")
}

func TestTokensSignedWithRSA(t *testing.T) {
	e, i := newEnv(t), oidctest.New(t)
	key, err := rsaKey()
	require.NoError(t, err)
	i.SetKey(jose.JSONWebKey{Key: key, KeyID: "k"}) // like those of Entra ID, it names no algorithm
	provider := e.call(e.root, "CreateOpenIDConnectProvider", "Url", i.URL, "ClientIDList.member.1", oidctest.ClientID, "ThumbprintList.member.1", i.Thumbprint).text("OpenIDConnectProviderArn")
	role := e.Role("acme", trust("Federated", provider, "sts:*", ""), all)
	assume := func(token string) answer {
		return e.call(nobody, "AssumeRoleWithWebIdentity", "RoleArn", role, "RoleSessionName", "web", "WebIdentityToken", token)
	}
	signed := func(algorithm string, key any, subject string) string {
		return i.SignWith(jose.JSONWebKey{Key: key, KeyID: "k", Algorithm: algorithm}, subject, nil)
	}
	ann, bob := signed("RS256", key, "ann"), signed("RS256", key, "bob")
	for _, token := range []string{ann, ann /* SDKs show one again */, signed("RS384", key, "ann"), signed("RS512", key, "ann")} {
		e.is("", assume(token))
	}
	changed := ann[:strings.LastIndex(ann, ".")] + bob[strings.LastIndex(bob, "."):]
	for _, token := range []string{changed, signed("PS256", key, "ann"), signed("HS256", x509.MarshalPKCS1PublicKey(&key.PublicKey), "ann")} {
		e.is("InvalidIdentityToken", assume(token))
	}
}

func TestIssuerWithoutTLSIsAskedOnlyWhereTheOperatorAllows(t *testing.T) {
	e, i := newEnv(t), oidctest.New(t)
	plain := httptest.NewUnstartedServer(i)
	name := plain.Listener.Addr().String() + "/realm"
	i.URL = "http://" + name
	plain.Start()
	defer plain.Close()
	assume := func(account, url, issuer string) answer {
		provider := e.call(e.Root(account), "CreateOpenIDConnectProvider", "Url", url, "ClientIDList.member.1", oidctest.ClientID).text("OpenIDConnectProviderArn")
		role := e.Role(account, trust("Federated", provider, "sts:*", ""), all)
		return e.call(nobody, "AssumeRoleWithWebIdentity", "RoleArn", role, "RoleSessionName", "web", "WebIdentityToken", i.Token("ann", claims{"iss": issuer}))
	}
	e.is("", assume("named", i.URL, i.URL))
	e.is("IDPCommunicationError", assume("secure", "https://"+name, i.URL), "a token does not choose the scheme")
	const public = "http://1.1.1.1"
	require.Contains(t, e.is("IDPCommunicationError", assume("public", public, public)).text("Message"), "egress_allow")
}

func TestKeysRotateAndAreFetchedSeldom(t *testing.T) {
	i, start := oidctest.New(t), time.Now()
	guard, err := egress.New([]string{"127.0.0.1"})
	require.NoError(t, err)
	v := oidc.NewVerifier(guard)
	verify := func(token string, after time.Duration) error {
		parsed, err := oidc.Parse(token)
		require.NoError(t, err)
		p := oidc.Provider{Issuer: i.URL, ClientIDs: []string{oidctest.ClientID}, Thumbprints: []string{i.Thumbprint}}
		_, err = v.Verify(t.Context(), p, parsed, start.Add(after))
		return err
	}
	old := i.Token("ann", nil)
	i.Rotate()
	next, key := i.Token("ann", nil), i.Key()
	i.Rotate()
	require.NoError(t, verify(i.Token("ann", nil), time.Hour))
	i.SetKey(key)
	for range 5 {
		require.ErrorIs(t, verify(next, time.Hour+time.Second), oidc.ErrInvalid)
	}
	require.EqualValues(t, 1, i.Fetches.Load())
	require.NoError(t, verify(next, time.Hour+time.Minute))
	require.ErrorIs(t, verify(old, time.Hour+time.Minute), oidc.ErrInvalid)
	i.Down.Store(true)
	require.NoError(t, verify(next, 2*time.Hour))
	require.ErrorIs(t, verify(next, 3*time.Hour), oidc.ErrUnreachable)
	i.Down.Store(false)
	i.Rotate()
	require.ErrorIs(t, verify(next, 4*time.Hour), oidc.ErrInvalid)

	v = oidc.NewVerifier(&egress.Guard{})
	require.ErrorContains(t, verify(next, 0), "egress_allow")
}

func FuzzToken(f *testing.F) {
	f.Add("eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJhIn0.AA")
	f.Fuzz(func(t *testing.T, token string) {
		if _, err := oidc.Parse(token); err != nil {
			require.ErrorIs(t, err, oidc.ErrInvalid)
		}
	})
}
