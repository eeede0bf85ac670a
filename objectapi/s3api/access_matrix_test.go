package s3api

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// routeCall is a request for one route of the gateway's tables.
type routeCall struct {
	op      *operation
	request string
	headers []string
}

// allRoutes fills "bkt" and returns a request for every route but those that are anonymous by
// design, and the POST of forms.
func (e *env) allRoutes(alice actor) (calls []routeCall) {
	alice.can("PUT /bkt/k", "data")
	upload := element(alice.can("POST /bkt/k?uploads", ""), "UploadId")
	for r, op := range operations {
		c := routeCall{op: op, request: r.method + " " + [...]string{"/", "/bkt", "/bkt/k"}[r.level] + "?"}
		switch r.sub {
		case "list-type":
			c.request += "list-type=2"
		case "uploadId", copyPartSub:
			c.request += "partNumber=1&uploadId=" + upload
		case copySub:
		default:
			c.request += url.QueryEscape(r.sub)
		}
		if r.sub == copySub || r.sub == copyPartSub {
			c.headers = []string{"X-Amz-Copy-Source", "bkt/k"}
		}
		if op.scope != scopeAnyone {
			calls = append(calls, c)
		}
	}
	for r, op := range controlOperations {
		path := strings.Replace(r.path, "*", "arn%3Aaws%3As3%3A%3A%3Abkt", 1)
		calls = append(calls, routeCall{op, r.method + " " + controlPrefix + path, []string{accountHeader, e.account(e.key)}})
	}
	slices.SortFunc(calls, func(a, b routeCall) int { return strings.Compare(a.request, b.request) })
	return calls
}

// everything returns all that a request about "bkt" could change.
func (e *env) everything(alice actor) (all []any) {
	for kind := range store.NameKind(32) {
		names, _ := e.mem.ListNames(e.t.Context(), kind, "", "", 1000)
		all = append(all, names)
	}
	versions, err := e.gateway.objects.ListVersions(e.t.Context(), e.ns("bkt"), machine.ListVersions{List: machine.List{Max: 100}})
	require.NoError(e.t, err)
	uploads := alice.can("GET /bkt?uploads", "")
	return append(all, versions, uploads, alice.can("GET /bkt/k?uploadId="+element(uploads, "UploadId"), ""))
}

func (e *env) presign(req *http.Request, key iam.Key) {
	req.URL.RawQuery += "&X-Amz-Expires=60"
	signer := v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping, o.DisableHeaderHoisting = true, true })
	signed, _, err := signer.PresignHTTP(e.t.Context(), aws.Credentials{AccessKeyID: key.ID, SecretAccessKey: key.Secret},
		req, "UNSIGNED-PAYLOAD", "s3", "us-east-1", time.Now())
	require.NoError(e.t, err)
	req.URL, err = url.Parse(signed)
	require.NoError(e.t, err)
}

// Every route, in every form of authentication, refuses who is not the owner or only says so,
// and nothing changes. A forged signature is refused even where the anonymous are welcome.
func TestEveryRouteRefusesEveryForgery(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	calls := e.allRoutes(alice)
	keys, used := make([]iam.Key, 32), 0 // the wrong signatures of one would soon be slowed
	for i := range keys {
		var err error
		keys[i], err = e.iam.CreateKey(t.Context(), "alice")
		require.NoError(t, err)
	}
	fresh := func() iam.Key { used++; return keys[used%len(keys)] }
	forged := func() iam.Key { return iam.Key{ID: fresh().ID, Secret: bob.key.Secret} }
	signed := func(key iam.Key, payload string) func(*http.Request) {
		return func(r *http.Request) {
			r.Header.Set("X-Amz-Decoded-Content-Length", "0")
			e.sign(r, key, payload, time.Now())
		}
	}
	forging := func(payload string) func(*http.Request) {
		return func(r *http.Request) { signed(forged(), payload)(r) }
	}
	scheme := func(value string) func(*http.Request) {
		return func(r *http.Request) { r.Header.Set("Authorization", value) }
	}
	type authForm struct {
		apply  func(*http.Request)
		status int // 0: 403, but 400 from S3 Control, which has no Signature Version 2
	}
	forgeries := map[string]authForm{
		"header":            {forging(emptyHash), 403},
		"unsigned payload":  {forging("UNSIGNED-PAYLOAD"), 403},
		"streaming":         {forging("STREAMING-AWS4-HMAC-SHA256-PAYLOAD"), 403},
		"streaming trailer": {forging("STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER"), 403},
		"unsigned trailer":  {forging("STREAMING-UNSIGNED-PAYLOAD-TRAILER"), 403},
		"presigned":         {func(r *http.Request) { e.presign(r, forged()) }, 403},
		"unknown key":       {signed(iam.Key{ID: "AKIANOBODY", Secret: "s"}, emptyHash), 403},
		"another's request": {func(r *http.Request) { signed(fresh(), emptyHash)(r); r.URL.RawQuery += "&more=1" }, 403},
		"unknown scheme":    {scheme("Bearer " + alice.key.ID), 400},
		"version 2":         {func(r *http.Request) { headerV2(r, forged(), r.URL.Path) }, 0},
		"version 2 query":   {func(r *http.Request) { r.URL.RawQuery += "&" + queryV2(forged(), r.Method, time.Minute, r.URL.Path) }, 0},
		"half presigned":    {func(r *http.Request) { r.URL.RawQuery += "&X-Amz-Credential=" + alice.key.ID }, 400},
	}
	strangers := map[string]authForm{
		"anonymous":              {func(*http.Request) {}, 403},
		"another user":           {signed(bob.key, emptyHash), 403},
		"another user presigned": {func(r *http.Request) { e.presign(r, bob.key) }, 403},
	}
	run := func(forms ...map[string]authForm) {
		before := e.everything(alice)
		for _, c := range calls {
			for _, set := range forms {
				for name, form := range set {
					if strings.HasPrefix(name, "another user") && (c.op.name == "ListBuckets" || c.op.name == "CreateBucket") {
						continue // these are about his own
					}
					method, target, _ := strings.Cut(c.request, " ")
					req := e.rawRequest(method, target, nil, c.headers...)
					form.apply(req)
					resp, body := e.send(req)
					if form.status == 0 && strings.HasPrefix(target, controlPrefix) {
						form.status = 400
					}
					require.Equal(t, cmp.Or(form.status, 403), resp.StatusCode, "%s, %s: %s", c.op.name, name, body)
				}
			}
		}
		e.key = forged()
		resp, _ := e.post("bkt", []byte("x"), `{"key":"k"}`, "key", "k")
		require.Equal(t, 403, resp.StatusCode)
		e.key = alice.key
		require.Equal(t, before, e.everything(alice))
	}
	run(forgeries, strangers)

	e.key = bob.key
	for _, f := range []form{makeForm(t, nil, "key", "k"), e.signedForm(nil, `{"key":"k"}`, "key", "k")} {
		resp, _ := e.sendForm("bkt", f)
		require.Equal(t, 403, resp.StatusCode)
	}
	e.key = alice.key
	alice.can("DELETE /bkt?publicAccessBlock", "")
	alice.setPolicy(allow("*", "*", "*"))
	run(forgeries)
}

// AC-1: for every operation, a policy that allows all but its actions does not let another user
// in, and one that allows only those does. No handler minds an anonymous caller.
func TestEveryOperationIsAllowedByItsActionsAlone(t *testing.T) {
	e := newEnv(t)
	alice, bob, nobody := e.cast()
	alice.can("DELETE /bkt?publicAccessBlock", "")
	for _, c := range e.allRoutes(alice) {
		if c.op.scope != scopeRead && c.op.scope != scopeWrite {
			continue
		}
		actions := authz.ActionsOf(c.op.name, nil)
		require.NotEmpty(t, actions, "%s needs a line in authz/operations.go", c.op.name)
		if len(c.headers) > 0 && c.headers[0] == accountHeader {
			c.headers = []string{accountHeader, e.account(bob.key)}
		}
		alice.can("PUT /bkt/k", "data")
		names := strings.ReplaceAll(strings.Join(actions, " "), "s3:", "")
		alice.setPolicy(strings.Replace(allow("bob", names, "*"), "Action", "NotAction", 1))
		if c.op.name != "DeleteObjects" { // which answers for each key
			bob.cannot(c.request, "", c.headers...)
		}
		if strings.Contains(c.op.name, "Copy") {
			names += " GetObject"
		}
		alice.setPolicy(allow("*", names, "*"))
		resp, body := nobody.do(c.request, "", c.headers...)
		require.Less(t, resp.StatusCode, 500, "%s: %s", c.op.name, body)
		_, body = bob.do(c.request, "", c.headers...)
		if c.op.name != "PutBucketLogging" { // which is the owner's alone, as at AWS
			require.NotContains(t, []string{"AccessDenied", "InternalError"}, element(body, "Code"), "%s: %s", c.op.name, body)
		}
		alice.can("DELETE /bkt?publicAccessBlock", "")
	}
}

func TestAnUnknownOperationIsTheOwnersAlone(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, bob, _ := e.cast()
	authorize := func(a actor) error {
		q := e.gateway.newRequest(httptest.NewRecorder(), e.rawRequest(get, "/bkt", nil))
		q.bucket, q.op = "bkt", &operation{name: "Novel", scope: scopeRead}
		q.who = &sigv4.Caller{Identity: &iam.Identity{CanonicalID: a.id}}
		return q.authorize()
	}
	alice.setPolicy(allow("*", "*", "*"))
	require.NoError(t, authorize(alice))
	require.ErrorContains(t, authorize(bob), "AccessDenied")
	alice.setPolicy(deny("*", "*", "*"))
	require.ErrorContains(t, authorize(alice), "AccessDenied")
}

// What the gateway keeps of an object for itself is the same whatever a client sends.
func TestInternalMetadataCannotBeSet(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, bob, _ := e.cast()
	var headers []string
	for _, name := range strings.Fields("owner acl origin initiator encryption tiering replication-status restore version-id delete-marker archive-status") {
		for _, prefix := range []string{"x-amz-meta-", "x-amz-meta-x-amz-", "x-cairn-", "x-amz-"} {
			if prefix+name != "x-amz-acl" {
				headers = append(headers, prefix+name, bob.id)
			}
		}
	}
	internal := func(key string) string {
		obj, err := e.gateway.objects.Get(t.Context(), e.ns("bkt"), key, machine.Window{})
		require.NoError(t, err, key)
		m := obj.Meta
		m.User, m.ContentType, m.Encryption = nil, "", m.Encryption[:min(len(m.Encryption), 2)] // the rest is its own key
		return fmt.Sprint(m, obj.Marker, obj.Versioned)
	}
	alice.can("PUT /bkt/plain", "x")
	alice.can("PUT /bkt/put", "x", headers...)
	alice.can("PUT /bkt/copy", "", append(headers, "x-amz-copy-source", "bkt/put", "x-amz-metadata-directive", "REPLACE")...)
	alice.uploadInParts("parts", headers...)
	alice.can("PUT /bkt?acl", "", "x-amz-acl", "public-read-write")
	resp, body := e.sendForm("bkt", makeForm(t, nil, append(headers, "key", "form")...))
	require.Equal(t, 204, resp.StatusCode, body)
	for _, key := range []string{"put", "copy", "parts", "form"} {
		require.Equal(t, internal("plain"), internal(key), key)
	}
}
