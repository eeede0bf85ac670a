package sts_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"
	dsig "github.com/russellhaering/goxmldsig"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/saml"
)

// idp is a SAML provider.
type idp struct {
	t        testing.TB
	signer   *dsig.SigningContext
	metadata string
}

func newIDP(t testing.TB) *idp {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	return idpWith(t, key)
}

func idpWith(t testing.TB, key crypto.Signer) *idp {
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key.Public(), key)
	require.NoError(t, err)
	signer, err := dsig.NewSigningContext(key, [][]byte{der})
	require.NoError(t, err)
	signer.Canonicalizer = dsig.MakeC14N10ExclusiveCanonicalizerWithPrefixList("")
	return &idp{t, signer, `<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="idp"><IDPSSODescriptor><KeyDescriptor><KeyInfo><X509Data><X509Certificate>` +
		base64.StdEncoding.EncodeToString(der) + `</X509Certificate></X509Data></KeyInfo></KeyDescriptor></IDPSSODescriptor></EntityDescriptor>`}
}

func (p *idp) sign(element string) string {
	doc := etree.NewDocument()
	require.NoError(p.t, doc.ReadFromString(element))
	signed, err := p.signer.SignEnveloped(doc.Root())
	require.NoError(p.t, err)
	s, err := etree.NewDocumentWithRoot(signed).WriteToString()
	require.NoError(p.t, err)
	return s
}

func assertion(pair string, issued time.Time) string {
	return fmt.Sprintf(`<Assertion xmlns="urn:oasis:names:tc:SAML:2.0:assertion" ID="_%s" IssueInstant="%s"><Issuer>idp</Issuer>
<Subject><NameID>ann</NameID><SubjectConfirmation Method="urn:oasis:names:tc:SAML:2.0:cm:bearer">
<SubjectConfirmationData NotOnOrAfter="2999-01-01T00:00:00Z" Recipient="https://signin.aws.amazon.com/saml"/></SubjectConfirmation></Subject>
<Conditions><AudienceRestriction><Audience>urn:amazon:webservices</Audience></AudienceRestriction></Conditions><AttributeStatement>
<Attribute Name="%[4]sRole"><AttributeValue>%[3]s</AttributeValue></Attribute>
<Attribute Name="%[4]sRoleSessionName"><AttributeValue>work</AttributeValue></Attribute>
<Attribute Name="%[4]sSessionDuration"><AttributeValue>1200</AttributeValue></Attribute>
<Attribute Name="%[4]sPrincipalTag:team"><AttributeValue>red</AttributeValue></Attribute>
</AttributeStatement></Assertion>`, rand.Text(), issued.Format(time.RFC3339), pair, "https://aws.amazon.com/SAML/Attributes/")
}

func response(content string) string {
	return `<p:Response xmlns:p="urn:oasis:names:tc:SAML:2.0:protocol" ID="r"><p:Status><p:StatusCode Value="urn:oasis:names:tc:SAML:2.0:status:Success"/></p:Status>` + content + `</p:Response>`
}

func TestAssumeRoleWithSAML(t *testing.T) {
	key, err := rsaKey()
	require.NoError(t, err)
	t.Run("RSA", func(t *testing.T) { testSAML(t, idpWith(t, key)) })
	t.Run("ECDSA", func(t *testing.T) { testSAML(t, newIDP(t)) })
}

func testSAML(t *testing.T, p *idp) {
	e := newEnv(t)
	provider := e.call(e.root, "CreateSAMLProvider", "Name", "idp", "SAMLMetadataDocument", p.metadata).text("SAMLProviderArn")
	role := e.Role("acme", trust("Federated", provider, "sts:*", `"StringEquals":{"SAML:sub":"ann","SAML:aud":"https://signin.aws.amazon.com/saml"}`), all)
	assume := func(document string) answer {
		return e.call(nobody, "AssumeRoleWithSAML", "RoleArn", role, "PrincipalArn", provider, "SAMLAssertion", base64.StdEncoding.EncodeToString([]byte(document)))
	}
	fresh := func(replace ...string) string {
		return strings.NewReplacer(replace...).Replace(assertion(role+","+provider, time.Now()))
	}
	used := p.sign(fresh())
	a := assume(response(used))
	e.lasts(20*time.Minute, a)
	e.recorded("SAMLUser ann", base64.StdEncoding.EncodeToString([]byte(response(used))), a.caller().Secret)
	require.Equal(t, map[string]string{"team": "red"}, e.Identity(a.caller()).Principal.Tags)
	e.is("", assume(p.sign(response(fresh()))))
	e.is("", assume(p.sign(response(p.sign(fresh())))))
	e.restart()
	require.Contains(t, assume(response(used+" ")).text("Message"), "already used for this role")

	bob := p.sign(fresh(">ann<", ">anna<"))
	e.is("AccessDenied", assume(response(bob)))
	e.is("AccessDenied", assume(response(strings.Replace(bob, ">anna<", ">ann<!---->a<", 1))))
	e.is("AccessDenied", assume(response(p.sign(fresh(role, role+"x")))))
	e.is("ExpiredTokenException", assume(response(p.sign(assertion(role+","+provider, time.Now().Add(-time.Hour))))))
	e.is("ExpiredTokenException", assume(response(p.sign(fresh("2999", "1999")))))
	signature := bob[strings.Index(bob, "<ds:Signature"):]
	for name, document := range map[string]string{
		"unsigned":            response(fresh()),
		"forged":              response(newIDP(t).sign(fresh())),
		"changed":             response(strings.Replace(bob, ">anna<", ">ann<", 1)),
		"changed as a whole":  strings.Replace(p.sign(response(fresh(">ann<", ">bob<"))), ">bob<", ">ann<", 1),
		"beside a signed one": response(fresh() + bob),
		"around a signed one": response(fresh("</Assertion>", bob+"</Assertion>")),
		"borrowed signature":  response(fresh("</Assertion>", signature)),
		"another audience":    response(p.sign(fresh("urn:amazon:webservices", "shop"))),
		"no audience":         response(p.sign(fresh("AudienceRestriction", "ProxyRestriction"))),
		"another recipient":   response(p.sign(fresh("signin.aws.amazon.com", "shop.example"))),
		"another issuer":      response(p.sign(fresh(">idp<", ">shop<"))),
		"too early":           response(p.sign(fresh("<Conditions>", `<Conditions NotBefore="2998-01-01T00:00:00Z">`))),
		"a DTD":               "<!DOCTYPE a>" + response(p.sign(fresh())),
		"too deep":            response(p.sign(fresh()) + strings.Repeat("<a>", 40) + strings.Repeat("</a>", 40)),
	} {
		e.is("InvalidIdentityToken", assume(document), name)
	}
}

func FuzzResponse(f *testing.F) {
	p, now := newIDP(f), time.Now()
	provider, err := saml.ParseMetadata(p.metadata)
	require.NoError(f, err)
	f.Add(response(p.sign(assertion("a,b", now))))
	f.Add(p.sign(response(assertion("a,b", now))))
	f.Add(p.metadata)
	f.Fuzz(func(t *testing.T, document string) {
		_, _ = saml.ParseMetadata(document)
		if a, err := provider.Verify(base64.StdEncoding.EncodeToString([]byte(document)), now); err == nil {
			require.Equal(t, "ann", a.Subject)
		}
	})
}
