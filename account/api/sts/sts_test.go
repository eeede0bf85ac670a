package sts_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
)

func (e *env) assume(c iamtest.Caller, role string, params ...string) answer {
	return e.call(c, "AssumeRole", append([]string{"RoleArn", role, "RoleSessionName", "work"}, params...)...)
}

// TestMatrix has every operation called by every kind of caller, signed in both ways.
func TestMatrix(t *testing.T) {
	e, idp := newEnv(t), newIDP(t)
	oidcARN, samlARN := "arn:aws:iam::"+e.account+":oidc-provider/idp.example", "arn:aws:iam::"+e.account+":saml-provider/idp"
	params := []string{
		"RoleArn", e.Role("acme", "", all), "RoleSessionName", "work", "Name", "idp", "AccessKeyId", e.root.AccessKey,
		"Url", "https://idp.example", "OpenIDConnectProviderArn", oidcARN, "SAMLProviderArn", samlARN, "SAMLMetadataDocument", idp.metadata,
		"ClientID", "app", "ThumbprintList", "", "TagKeys.member.1", "k", "PrincipalArn", samlARN, "WebIdentityToken", "none", "SAMLAssertion", "none",
	}
	for _, op := range slices.Concat(e.sts.Names(), e.providers.Names()) {
		action, params := "sts:"+op, params
		if strings.Contains(op, "Provider") {
			action = "iam:" + op
		}
		if strings.HasPrefix(op, "Tag") {
			params = append(params, "Tags", "")
		}
		for _, c := range e.Matrix("acme", action) {
			for _, e.presign = range []bool{false, true} {
				e.call(e.root, "CreateOpenIDConnectProvider", params...)
				e.call(e.root, "CreateSAMLProvider", params...)
				if strings.HasPrefix(op, "Create") {
					e.call(e.root, strings.Replace(op, "Create", "Delete", 1), params...)
				}
				a := e.call(c.Caller, op, params...)
				want := []string{"AccessDenied"}
				switch {
				case c.Want == iamtest.Unauthenticated:
					want = []string{"SignatureDoesNotMatch", "InvalidClientTokenId", "ExpiredToken"}
				case strings.HasPrefix(op, "AssumeRoleWith"): // no signature stands in for a token
					want = []string{"InvalidIdentityToken"}
				case c.Token != "" && strings.HasSuffix(op, "Token"):
				case c.Want == iamtest.Allowed, op == "GetCallerIdentity", op == "GetSessionToken":
					want = []string{""}
				case c.Want == iamtest.Stranger && op != "AssumeRole":
					require.NotContains(t, a.text(op+"Result")+a.text("Arn"), e.account)
					if want = []string{"NoSuchEntity", "ValidationError"}; strings.HasPrefix(op, "Create") || strings.HasSuffix(op, "Providers") || op == "GetFederationToken" {
						want = []string{"", "EntityAlreadyExists"} // in its own account
					}
				}
				require.Contains(t, want, a.text("Code"), "%s, %s: %s", op, c.Name, a)
			}
		}
		if e.presign = false; !strings.HasPrefix(op, "AssumeRoleWith") {
			e.is("MissingAuthenticationToken", e.call(nobody, op, params...), op)
		}
	}
}

// ID-2, ID-4.
func TestWhoMayAssumeARole(t *testing.T) {
	e := newEnv(t)
	bare, guest, bareGuest := e.User("acme", iamtest.Inline()), e.User("other", all), e.User("other", iamtest.Inline())
	e.is("AccessDenied", e.assume(e.root, e.Role("acme", "", all)))
	e.is("AccessDenied", e.assume(bare, e.Role("acme", "", all)))
	e.is("AccessDenied", e.assume(bare, bare.ARN))
	e.is("AccessDenied", e.assume(bareGuest, e.Role("acme", trust("AWS", bareGuest.ARN, "sts:AssumeRole", ""), all)))
	named := e.Role("acme", trust("AWS", bare.ARN, "sts:AssumeRole", ""), all)
	e.is("AccessDenied", e.assume(e.User("acme", all), named))
	e.is("AccessDenied", e.assume(bare, named, "Tags.member.1.Key", "k", "Tags.member.1.Value", "v"))
	e.is("AccessDenied", e.assume(bare, named, "SourceIdentity", "ann"))
	a := e.is("", e.assume(bare, named))
	require.Equal(t, a.text("AssumedRoleId"), e.call(a.caller(), "GetCallerIdentity").text("UserId"))

	role := e.Role("acme", trust("AWS", guest.ARN, "sts:AssumeRole", `"StringEquals":{"sts:ExternalId":"abc"}`), all)
	e.is("", e.assume(guest, role, "ExternalId", "abc"))
	require.Equal(t, e.is("AccessDenied", e.assume(guest, role, "ExternalId", "abd")).text("Message")+"x", e.assume(guest, role+"x").text("Message"))
}

// ID-3.
func TestSessionsAreLimitedAndChained(t *testing.T) {
	e := newEnv(t)
	user, role := e.User("acme", all), e.Role("acme", "", all)
	e.lasts(15*time.Minute, e.assume(user, role, "DurationSeconds", "900"))
	e.is("ValidationError", e.assume(user, role, "DurationSeconds", "3601"))
	e.is("ValidationError", e.assume(user, role, "Policy", ""))
	e.is("MalformedPolicyDocument", e.assume(user, role, "Policy", "{}"))
	e.is("MalformedPolicyDocument", e.assume(user, role, "PolicyArns.member.1.arn", e.Managed("other", iamtest.All)))
	a := e.is("", e.assume(user, role, "Policy", iamtest.Policy("Allow", "s3:GetObject", "*"), "PolicyArns.member.1.arn", e.Managed("acme", iamtest.Policy("Allow", "s3:PutObject", "*"))))
	require.Equal(t, []bool{true, true, false}, []bool{e.may(a, "s3:GetObject"), e.may(a, "s3:PutObject"), e.may(a, "s3:DeleteObject")})

	first := e.is("", e.assume(user, role, "SourceIdentity", "ann", "TransitiveTagKeys.member.1", "TEAM",
		"Tags.member.1.Key", "team", "Tags.member.1.Value", "red", "Tags.member.2.Key", "once", "Tags.member.2.Value", "")).caller()
	second := e.Identity(e.is("", e.assume(first, role)).caller())
	require.Equal(t, map[string]string{"team": "red"}, second.Principal.Tags)
	require.Equal(t, "ann", second.Session.SourceIdentity)
	require.Contains(t, e.assume(first, role, "DurationSeconds", "3601").text("Message"), "chaining")
	e.is("ValidationError", e.assume(first, role, "SourceIdentity", "bob"))
	e.is("InvalidParameterValue", e.assume(first, role, "Tags.member.1.Key", "Team", "Tags.member.1.Value", "blue"))
}

// ID-4.
func TestSessionAndFederationTokens(t *testing.T) {
	e := newEnv(t)
	user := e.User("acme", all)
	e.lasts(time.Hour, e.call(e.root, "GetSessionToken", "DurationSeconds", "7200"))
	plain := e.call(user, "GetSessionToken")
	e.lasts(12*time.Hour, plain)
	require.Equal(t, []bool{true, false}, []bool{e.may(plain, "s3:GetObject"), e.may(plain, "iam:CreateUser")})
	e.is("AccessDenied", e.call(plain.caller(), "GetAccessKeyInfo", "AccessKeyId", user.AccessKey))
	require.Equal(t, e.account, e.call(user, "GetAccessKeyInfo", "AccessKeyId", e.root.AccessKey).text("Account"))

	device, err := e.IAM.CreateDevice(t.Context(), "acme")
	require.NoError(t, err)
	code, err := device.Code(time.Now())
	require.NoError(t, err)
	a := e.is("", e.call(e.root, "GetSessionToken", "SerialNumber", device.Serial, "TokenCode", code))
	require.Equal(t, []string{"true"}, e.Identity(a.caller()).Keys(&iam.Request{}).Values("aws:multifactorauthpresent"))
	e.is("AccessDenied", e.call(e.root, "GetSessionToken", "SerialNumber", device.Serial, "TokenCode", code))
	guarded := e.Role("acme", trust("AWS", user.ARN, "sts:AssumeRole", `"Bool":{"aws:MultiFactorAuthPresent":"true"}`), all)
	e.is("AccessDenied", e.assume(user, guarded))
	e.is("AccessDenied", e.assume(user, guarded, "SerialNumber", device.Serial, "TokenCode", "000000"))

	require.False(t, e.may(e.is("", e.call(user, "GetFederationToken", "Name", "bob")), "s3:GetObject"))
	bob := e.is("", e.call(user, "GetFederationToken", "Name", "bob", "Policy", iamtest.All))
	require.Equal(t, "arn:aws:sts::"+e.account+":federated-user/bob", e.call(bob.caller(), "GetCallerIdentity").text("Arn"))
	require.Equal(t, []bool{true, false}, []bool{e.may(bob, "s3:GetObject"), e.may(bob, "iam:GetUser")})
	e.is("AccessDenied", e.assume(bob.caller(), e.Role("acme", "", all)))
}

func TestAUsersDevice(t *testing.T) {
	e := newEnv(t)
	ann, bob := e.User("acme", all), e.User("acme", all)
	guarded := e.Role("acme", trust("AWS", e.account, "sts:AssumeRole", `"Bool":{"aws:MultiFactorAuthPresent":"true"}`), all)
	shown := func(d iam.Device) []string {
		code, err := d.Code(time.Now())
		require.NoError(t, err)
		return []string{"SerialNumber", d.Serial, "TokenCode", code}
	}
	phone := shown(e.Device(ann))
	e.is("AccessDenied", e.assume(bob, guarded, phone...))
	e.is("AccessDenied", e.call(e.root, "GetSessionToken", phone...))
	e.is("", e.assume(ann, guarded, phone...))
	e.is("AccessDenied", e.assume(ann, guarded, phone...), "the code was used")

	e.is("AccessDenied", e.assume(e.call(ann, "GetSessionToken").caller(), guarded))
	strong := e.is("", e.call(ann, "GetSessionToken", shown(e.Device(ann))...))
	require.True(t, e.may(strong, "iam:CreateUser"))
	e.is("", e.assume(strong.caller(), guarded))
}

func TestProvidersAreKept(t *testing.T) {
	e := newEnv(t)
	for _, url := range []string{"ftp://idp.example", "https://", "https://a@idp.example", "https://idp.example?a"} {
		e.is("InvalidInput", e.call(e.root, "CreateOpenIDConnectProvider", "Url", url), url)
	}
	e.is("InvalidInput", e.call(e.root, "CreateSAMLProvider", "Name", "idp", "SAMLMetadataDocument", "<a/>"))
	arn := e.call(e.root, "CreateOpenIDConnectProvider", "Url", "https://idp.example/a", "ClientIDList.member.1", "old").text("OpenIDConnectProviderArn")
	on := func(action string, params ...string) answer {
		return e.call(e.root, action, append(params, "OpenIDConnectProviderArn", arn)...)
	}
	on("AddClientIDToOpenIDConnectProvider", "ClientID", "new")
	on("RemoveClientIDFromOpenIDConnectProvider", "ClientID", "old")
	on("UpdateOpenIDConnectProviderThumbprint", "ThumbprintList.member.1", strings.Repeat("f", 40))
	on("TagOpenIDConnectProvider", "Tags.member.1.Key", "a", "Tags.member.1.Value", "1", "Tags.member.2.Key", "b", "Tags.member.2.Value", "2")
	on("UntagOpenIDConnectProvider", "TagKeys.member.1", "A")
	require.Contains(t, on("GetOpenIDConnectProvider"), "<Url>idp.example/a</Url><ClientIDList><member>new</member></ClientIDList><ThumbprintList><member>fff")
	require.Equal(t, "b", on("ListOpenIDConnectProviderTags").text("Key"))
	require.Equal(t, arn, on("ListOpenIDConnectProviders").text("Arn"))
	require.Empty(t, on("ListSAMLProviders").text("Arn"))
	on("DeleteOpenIDConnectProvider")
	e.is("NoSuchEntity", on("GetOpenIDConnectProvider"))

	later := newIDP(t).metadata
	saml := e.call(e.root, "CreateSAMLProvider", "Name", "idp", "SAMLMetadataDocument", newIDP(t).metadata).text("SAMLProviderArn")
	params := []string{"SAMLProviderArn", saml, "SAMLMetadataDocument", later, "Tags.member.1.Key", "a", "Tags.member.1.Value", "1", "TagKeys.member.1", "a"}
	for _, step := range [][3]string{
		{"UpdateSAMLProvider", "SAMLProviderArn", saml}, {"TagSAMLProvider", "Code", ""}, {"ListSAMLProviderTags", "Key", "a"},
		{"UntagSAMLProvider", "Code", ""}, {"GetSAMLProvider", "Key", ""}, {"GetSAMLProvider", "SAMLMetadataDocument", later},
		{"DeleteSAMLProvider", "Code", ""}, {"GetSAMLProvider", "Code", "NoSuchEntity"},
	} {
		require.Equal(t, step[2], e.call(e.root, step[0], params...).text(step[1]), step[0])
	}
}

func TestFeatures(t *testing.T) { iamtest.Documented(t, "sts", newEnv(t).sts.Names()) }
