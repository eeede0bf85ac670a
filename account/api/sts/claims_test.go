package sts_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/oidc/oidctest"
)

// trustUnless returns a trust policy that allows a provider, and denies a principal under a condition.
func trustUnless(provider, denied, condition string) string {
	const statement = `{"Effect":%q,"Action":"sts:*","Principal":{"Federated":%q},"Condition":{%s}}`
	return fmt.Sprintf(`{"Statement":[`+statement+`,`+statement+`]}`, "Allow", provider, "", "Deny", denied, condition)
}

func TestATrustPolicyTestsAnyClaim(t *testing.T) {
	e, i := newEnv(t), oidctest.New(t)
	provider := e.call(e.root, "CreateOpenIDConnectProvider", "Url", i.URL, "ClientIDList.member.1", oidctest.ClientID, "ThumbprintList.member.1", i.Thumbprint).text("OpenIDConnectProviderArn")
	assume := func(role string, c claims, params ...string) answer {
		return e.call(nobody, "AssumeRoleWithWebIdentity", append(params, "RoleArn", role, "RoleSessionName", "web", "WebIdentityToken", i.Token("ann", c))...)
	}
	for condition, c := range map[string]struct{ meets, fails claims }{
		`"StringEquals":{"@:actor":"bot"}`:                       {claims{"actor": "bot"}, claims{"actor": "ann"}},
		`"StringEquals":{"@:TenantId":"7"}`:                      {claims{"tenantId": "7"}, nil},
		`"StringEquals":{"@:repository_id":"12345678901234567"}`: {claims{"repository_id": 12345678901234567}, claims{"repository_id": 12345678901234568}},
		`"NumericLessThan":{"@:level":3}`:                        {claims{"level": 2}, claims{"level": 3}},
		`"Bool":{"@:email_verified":false}`:                      {claims{"email_verified": false}, claims{"email_verified": true}},
		`"ForAnyValue:StringEquals":{"@:groups":"guests"}`:       {claims{"groups": []string{"staff", "guests"}}, claims{"groups": []string{"staff"}}},
		`"ForAnyValue:StringEquals":{"@:realm.roles":"guest"}`:   {claims{"realm": claims{"roles": []string{"guest"}}}, claims{"realm": claims{"other": "guest"}}},
		`"StringEquals":{"@:https://example.com/team":"red"}`:    {claims{"https://example.com/team": "red"}, nil},
		`"Null":{"@:act":false}`:                                 {claims{"act": claims{"sub": "bob"}}, nil},
		`"Null":{"@:environment":false}`:                         {claims{"environment": ""}, claims{"environment": []any{}}},
		`"StringEquals":{"@:email":"a@b"}`:                       {claims{"email": "a@b"}, claims{"email": "a@b", "email_verified": false}},
		`"StringEquals":{"@:amr":"mfa"}`:                         {claims{"amr": "mfa"}, claims{"AMR": "mfa"}},
	} {
		role := e.Role("acme", trustUnless(provider, provider, strings.Replace(condition, "@", i.Name, 1)), all)
		e.is("AccessDenied", assume(role, c.meets), condition)
		e.is("", assume(role, c.fails), condition)
	}

	role := e.Role("acme", trust("Federated", provider, "sts:*", `"ForAnyValue:StringEquals":{"`+i.Name+`:groups":"admins"}`), all)
	many := claims{"groups": append(strings.Fields(strings.Repeat("a-long-group ", 900)), "admins")} // more than a session token holds
	e.is("", assume(role, many))
	e.is("AccessDenied", assume(role, nil))
	require.Contains(t, e.is("ValidationError", assume(role, many, "ProviderId", "www.amazon.com")), "ProviderId")

	e.is("AccessDenied", assume(e.Role("acme", trustUnless(provider, i.Name, ""), all), nil))

	role = e.Role("acme", trustUnless(provider, provider, `"Bool":{"sts:RoleAuthorizedByIdp":false}`), all)
	e.is("AccessDenied", assume(role, nil))
	e.is("", assume(role, claims{"https://aws.amazon.com/roles": role}))

	role = e.Role("acme", trustUnless(provider, provider, `"NumericGreaterThan":{"sts:DurationSeconds":900}`), all)
	e.is("AccessDenied", assume(role, nil))
	e.is("", assume(role, nil, "DurationSeconds", "900"))
}

func TestATrustPolicyTestsSAMLAttributes(t *testing.T) {
	e, p := newEnv(t), newIDP(t)
	provider := e.call(e.root, "CreateSAMLProvider", "Name", "idp", "SAMLMetadataDocument", p.metadata).text("SAMLProviderArn")
	for name, key := range map[string]string{
		"urn:oid:1.3.6.1.4.1.5923.1.1.1.11": "saml:eduPersonAssurance", "urn:oid:1.3.6.1.4.1.5923.1.2.1.4": "saml:eduOrgLegalName",
		"urn:oid:0.9.2342.19200300.100.1.3": "saml:mail", "2.5.4.4": "saml:surname", "http://schemas.xmlsoap.org/claims/CommonName": "saml:commonName",
	} {
		role := e.Role("acme", trustUnless(provider, provider, `"ForAnyValue:StringEquals":{"`+key+`":"banned"}`), all)
		for value, want := range map[string]string{"banned": "AccessDenied", "other": ""} {
			attribute := fmt.Sprintf(`<Attribute Name=%q><AttributeValue>%s</AttributeValue></Attribute></AttributeStatement>`, name, value)
			signed := response(p.sign(strings.Replace(assertion(role+","+provider, time.Now()), "</AttributeStatement>", attribute, 1)))
			e.is(want, e.call(nobody, "AssumeRoleWithSAML", "RoleArn", role, "PrincipalArn", provider, "SAMLAssertion", base64.StdEncoding.EncodeToString([]byte(signed))), key)
		}
	}
}

func TestWhatWouldNarrowASessionIsNotIgnored(t *testing.T) {
	e := newEnv(t)
	user, role := e.User("acme", all), e.Role("acme", "", all)
	assume := func(params ...string) answer {
		return e.call(user, "AssumeRole", append(params, "RoleArn", role, "RoleSessionName", "work")...)
	}
	require.Contains(t, e.is("ValidationError", assume("ProvidedContexts.member.1.ContextAssertion", "text")), "ProvidedContexts")
	const typo = `{"Statement":{"Effect":"Deny","Action":"*","Resource":"*","Condition":{"Bool":{"aws:SecureTransprot":false}}}}`
	require.Contains(t, e.is("MalformedPolicyDocument", assume("Policy", typo)), "aws:securetransprot")
}
