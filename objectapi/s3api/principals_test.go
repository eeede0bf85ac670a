package s3api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
)

func (e *env) world() iamtest.World { return iamtest.World{T: e.t, Names: e.mem, IAM: e.iam} }

func (e *env) as(c iamtest.Caller) actor {
	return actor{e: e, key: iam.Key{ID: c.AccessKey, Secret: c.Secret}, token: c.Token, arn: c.ARN}
}

// member makes a user in an account.
func (e *env) member(account string, policies ...string) actor {
	return e.as(e.world().User(account, iamtest.Inline(policies...)))
}

// may returns a policy of an identity. Actions are parted by spaces.
func may(actions, resource string, conditions ...string) string {
	list, _ := json.Marshal(strings.Fields(actions))
	return policyOf(fmt.Sprintf(`{"Effect":"Allow","Action":%s,"Resource":%q,"Condition":{%s}}`, list, resource, strings.Join(conditions, ",")))
}

// naming returns a statement for "*" with another principal.
func naming(arn, statement string) string {
	return strings.Replace(statement, `"AWS":"*"`, `"AWS":"`+arn+`"`, 1)
}

var refusalOf = map[string]string{
	"forged signature": "SignatureDoesNotMatch", "no token": "InvalidAccessKeyId", "token of another": "InvalidToken", "expired token": "ExpiredToken",
}

// requireOutcome holds an answer against the matrix. Who is allowed may still be told that the
// request, which has no document, is wrong.
func requireOutcome(t *testing.T, what string, c iamtest.Case, resp *http.Response, body string) {
	t.Helper()
	what, code := what+", "+c.Name+": "+body, element(body, "Code")
	switch {
	case c.Want == iamtest.Allowed && code == "ObjectAlreadyInActiveTierError": // a 403 of its own
	case c.Want == iamtest.Allowed:
		require.NotContains(t, []int{http.StatusForbidden, http.StatusInternalServerError}, resp.StatusCode, what)
		require.NotContains(t, []string{"AccessDenied", "InvalidToken", "ExpiredToken"}, code, what)
	case body == "": // of a HEAD
		require.Contains(t, []int{http.StatusForbidden, http.StatusBadRequest}, resp.StatusCode, what)
	case c.Want == iamtest.Unauthenticated:
		require.Equal(t, refusalOf[c.Name], code, what)
	default:
		require.Equal(t, "AccessDenied", code, what)
	}
}

// D.2, ID-3: every route, signed in a header and in a URL, for every caller of the matrix. Those who
// are refused change nothing.
func TestEveryRouteObeysEveryPrincipal(t *testing.T) {
	e := newEnv(t)
	alice, _, _ := e.cast()
	for _, c := range e.allRoutes(alice) {
		actions := append(authz.ActionsOf(c.op.name, nil), authz.AccountActionsOf(c.op.name, nil, false)...)
		require.NotEmpty(t, actions, "%s needs a line in package authz", c.op.name)
		body := ""
		switch c.op.name {
		case "CopyObject", "UploadPartCopy":
			actions = append(actions, authz.GetObject)
		case "DeleteObjects":
			body = "<Delete><Object><Key>k</Key></Object></Delete>"
		}
		alice.can("PUT /bkt/k", "data")
		alice.can("POST /bkt/k?uploads", "")
		matrix := e.world().Matrix("alice", actions...)
		before := e.contents(alice)
		for _, m := range matrix {
			if m.Want == iamtest.Allowed && before != nil {
				require.Equal(t, before, e.contents(alice), c.op.name)
				before = nil
			}
			if m.Want == iamtest.Stranger && (c.op.name == "ListBuckets" || c.op.name == "CreateBucket") {
				_, answer := e.as(m.Caller).do(c.request, "")
				require.NotContains(t, answer, "<Name>bkt")
				continue
			}
			for _, presigns := range []bool{false, true} {
				a := e.as(m.Caller)
				a.presigns = presigns
				resp, answer := a.do(c.request, body, c.headers...)
				requireOutcome(t, c.op.name, m, resp, answer)
			}
		}
	}
	for _, m := range e.world().Matrix("alice", authz.PutObject) {
		e.key = e.as(m.Caller).key
		fields := []string{"key", "form"}
		if m.Token != "" {
			fields = append(fields, "x-amz-security-token", m.Token)
		}
		resp, answer := e.post("bkt", []byte("x"), `{"key":"form"},["starts-with","$x-amz-security-token",""]`, fields...)
		requireOutcome(t, "PostObject", m, resp, answer)
	}
}

// contents returns the settings and objects of "bkt".
func (e *env) contents(alice actor) []any {
	b, err := e.gateway.buckets.Read(e.t.Context(), "bkt")
	require.NoError(e.t, err)
	return []any{b.Gen, alice.can("GET /bkt?versions", ""), alice.can("GET /bkt?uploads", "")}
}

// The test matrix of D.2.
func TestPoliciesOfCallerAndBucketCombine(t *testing.T) {
	e := newEnv(t)
	alice, _, _ := e.cast()
	w := e.world()
	alice.can("PUT /bkt/k", "data", "x-amz-tagging", "env=prod")
	plain, able, foreign := e.member("alice"), e.member("alice", iamtest.All), e.member("bob", iamtest.All)
	role := w.Role("alice", "", iamtest.Inline(iamtest.All))
	narrow := e.as(w.Session(role, iam.Session{Policy: may("s3:ListBucket", "*")}))
	idle := e.as(w.Session(w.Role("alice", "", iamtest.Inline()), iam.Session{}))
	read := allow("*", "GetObject", "/*")

	foreign.cannot("GET /bkt/k", "")
	alice.setPolicy(naming(iam.RootARN("alice"), read)) // which only leaves it to the account
	plain.cannot("GET /bkt/k", "")
	alice.setPolicy(naming(plain.arn, read), naming(role, read))
	plain.can("GET /bkt/k", "")
	narrow.cannot("GET /bkt/k", "")
	idle.cannot("GET /bkt/k", "")
	alice.setPolicy(naming(narrow.arn, read))
	narrow.can("GET /bkt/k", "")

	alice.setPolicy(deny("*", "*", "/*", `"Bool":{"aws:SecureTransport":false}`))
	able.cannot("GET /bkt/k", "")

	unable := e.member("bob")
	alice.setPolicy(allow("bob", "GetObject", "/*"), naming(unable.arn, read))
	foreign.can("GET /bkt/k", "")
	unable.cannot("GET /bkt/k", "")
	alice.can("DELETE /bkt?publicAccessBlock", "")
	alice.setPolicy(allow("bob", "GetObject", "/*"), allow("*", "GetObject", "/*"))
	alice.can("PUT /bkt?publicAccessBlock", blockOf("RestrictPublicBuckets"))
	foreign.cannot("GET /bkt/k", "")
	plain.can("GET /bkt/k", "")

	alice.setPolicy(deny("alice", "*", "*"))
	able.cannot("DELETE /bkt?policy", "")
	alice.cannot("GET /bkt/k", "")
	alice.can("DELETE /bkt?policy", "")

	tagged := w.Role("alice", "", iamtest.Inline(may("s3:GetObject", "*", `"StringEquals":{"s3:ExistingObjectTag/env":"${aws:PrincipalTag/env}"}`)))
	e.as(w.Session(tagged, iam.Session{Tags: map[string]string{"env": "prod"}})).can("GET /bkt/k", "")
	dev := e.as(w.Session(tagged, iam.Session{Tags: map[string]string{"env": "dev"}}))
	for _, key := range []string{"k", "absent"} { // which he cannot tell apart
		_, answer := dev.do("GET /bkt/"+key, "")
		require.Equal(t, "Access Denied", element(answer, "Message"))
	}
	_, answer := plain.do("GET /bkt/k", "")
	require.Contains(t, answer, plain.arn+" is not authorized to perform: s3:GetObject on resource: arn:aws:s3:::bkt/k because no identity-based policy")
}

func TestAPrefixConfinesEveryWayToAnObject(t *testing.T) {
	e := newEnv(t)
	alice, _, _ := e.cast()
	alice.can("PUT /bkt/secret", "data")
	ann := e.member("alice", may("s3:*", "arn:aws:s3:::bkt/ann/*"), may("s3:ListBucket", "arn:aws:s3:::bkt", `"StringLike":{"s3:prefix":"ann/*"}`))
	ann.can("PUT /bkt/ann/a", "x")
	ann.uploadInParts("ann/b")
	ann.can("GET /bkt?prefix=ann/", "")
	ann.can("PUT /bkt/ann/c", "", "x-amz-copy-source", "bkt/ann/a")
	ann.fails("NoSuchKey", "GET /bkt/ann/absent", "")

	upload := element(ann.can("POST /bkt/ann/d?uploads", ""), "UploadId")
	ann.cannot("GET /bkt", "")
	ann.cannot("GET /bkt/absent", "")
	ann.cannot("PUT /bkt/ann/d", "", "x-amz-copy-source", "bkt/secret")
	ann.cannot("PUT /bkt/ann/d?partNumber=1&uploadId="+upload, "", "x-amz-copy-source", "bkt/secret")
	ann.cannot("PUT /bkt/ann/d?renameObject", "", "x-amz-rename-source", "secret")
	ann.cannot("PUT /bkt/secret?renameObject", "", "x-amz-rename-source", "ann/a")
	answer := ann.can("POST /bkt?delete", "<Delete><Object><Key>ann/a</Key></Object><Object><Key>secret</Key></Object></Delete>")
	require.Equal(t, "ann/a secret", element(element(answer, "Deleted"), "Key")+" "+element(element(answer, "Error"), "Key"))
	require.Equal(t, "data", alice.can("GET /bkt/secret", ""))

	bound := e.member("alice", iamtest.All, iamtest.Policy("Deny", "s3:PutObject", "*"))
	bound.cannot("PUT /bkt/secret", "x", "x-amz-cairn-replica", originAt(e.gateway.now()))
}

func TestACLsAllowAnAccountAndNotItsUsers(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, bob, _ := e.cast()
	able, unable, home := e.member("bob", iamtest.All), e.member("bob"), e.member("alice", iamtest.All)
	alice.can("PUT /bkt?acl", "", "x-amz-grant-write", "id="+bob.id)
	unable.cannot("PUT /bkt/k", "x")
	able.can("PUT /bkt/k", "x")
	able.can("GET /bkt/k", "")
	unable.cannot("GET /bkt/k", "") // though his account owns it
	home.cannot("GET /bkt/k", "")
	able.can("PUT /bkt/k?acl", "", "x-amz-acl", "bucket-owner-read")
	home.can("GET /bkt/k", "")
	e.member("alice").cannot("GET /bkt/k", "")

	upload := "/bkt/k?uploadId=" + element(able.can("POST /bkt/k?uploads", ""), "UploadId")
	unable.cannot("DELETE "+upload, "")
	able.can("DELETE "+upload, "")
}

func TestWhatANewBucketComesWithNeedsItsOwnAction(t *testing.T) {
	e := newEnv(t, classicBuckets)
	const tags = "<CreateBucketConfiguration><Tags><Tag><Key>team</Key><Value>red</Value></Tag></Tags></CreateBucketConfiguration>"
	for i, c := range []struct {
		needs, body string
		headers     []string
	}{
		{"s3:PutBucketAcl", "", []string{"x-amz-acl", "public-read"}},
		{"s3:PutBucketOwnershipControls", "", []string{"x-amz-object-ownership", "ObjectWriter"}},
		{"s3:PutBucketObjectLockConfiguration", "", []string{"x-amz-bucket-object-lock-enabled", "True"}},
		{"s3:PutBucketVersioning", "", []string{"x-amz-bucket-object-lock-enabled", "true"}},
		{"s3:TagResource", tags, nil},
	} {
		request := fmt.Sprint("PUT /new-", i)
		e.member("alice", iamtest.All, iamtest.Policy("Deny", c.needs, "*")).cannot(request, c.body, c.headers...)
		e.member("alice", iamtest.All).can(request, c.body, c.headers...)
	}
	red := e.member("alice", may("s3:CreateBucket s3:TagResource", "arn:aws:s3:::red-*", `"StringEquals":{"aws:RequestTag/team":"red"}`))
	red.cannot("PUT /red-1", "")
	red.cannot("PUT /blue-1", tags)
	red.can("PUT /red-1", tags, "x-amz-acl", "private")
	red.cannot("PUT /red-1/k", "x") // it is the account's, not his
	require.Contains(t, e.member("alice", may("s3:ListAllMyBuckets", "arn:aws:s3:::*")).can("GET /", ""), "red-1")
}

func TestAPolicyOfTheFirstFormatMeansWhatItDid(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	gone := strings.Repeat("0", 64) // who had the name carol then
	text := policyOf(allow("bob", "ListBucket", ""), allow("carol", "ListBucket", ""))
	b, err := e.gateway.buckets.Read(t.Context(), "bkt")
	require.NoError(t, err)
	_, err = e.gateway.buckets.Update(t.Context(), b, func(_ *bucket.Bucket, docs *bucket.Docs) error {
		docs[bucket.FieldPolicy] = fmt.Appendf(nil, `{"Format":1,"Text":%q,"Users":{%q:[{"Type":"AWS","Name":"arn:aws:iam::bob:root"}],`+
			`%q:[{"Type":"AWS","Name":"arn:aws:iam::carol:root"}]}}`, text, bob.id, gone)
		return nil
	})
	require.NoError(t, err)
	require.Equal(t, text, alice.can("GET /bkt?policy", ""))
	bob.can("GET /bkt", "")
	e.member("bob", iamtest.All).can("GET /bkt", "")
	e.member("bob").cannot("GET /bkt", "")
	e.actor(e.user("carol")).cannot("GET /bkt", "")
}

// sign signs a request as the actor does.
func (a actor) sign(req *http.Request) {
	switch {
	case a.presigns && a.token != "":
		req.URL.RawQuery += "&X-Amz-Security-Token=" + url.QueryEscape(a.token)
	case a.token != "":
		req.Header.Set("X-Amz-Security-Token", a.token)
	}
	if a.presigns {
		a.e.presign(req, a.key)
	} else {
		a.e.sign(req, a.key, "UNSIGNED-PAYLOAD", time.Now())
	}
}
