package s3api

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
)

// S3-07, AC-6.
func TestPolicyIsKeptAsPutAndCheckedBefore(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	alice.fails("NoSuchBucketPolicy", "GET /bkt?policy", "")
	good := allow("bob", "GetObject", "/*")
	text := " " + policyOf(good) + "\n"
	alice.can("PUT /bkt?policy", text)
	for old, bad := range map[string]string{
		"bkt/*": "other/*", "arn:aws:s3:::bkt": "arn:aws:kms:::bkt", "bob": "carol", "GetObject": "GetObjekt", `"Allow"`: `"Allow`,
		`"Condition":{`: `"Condition":{"Bool":{"aws:SecureTransprot":false}`, "/*": "/${aws:usrname}",
	} {
		alice.fails("MalformedPolicy", "PUT /bkt?policy", policyOf(strings.Replace(good, old, bad, 1)))
	}
	require.Equal(t, text, alice.can("GET /bkt?policy", ""))

	alice.setPolicy(allow("bob", "*", "*"))
	bob.fails("MethodNotAllowed", "DELETE /bkt?policy", "")
	alice.setPolicy(deny("*", "*", "*"))
	alice.cannot("GET /bkt", "")
	alice.can("GET /bkt?policy", "")
	alice.can("DELETE /bkt?policy", "")
	alice.can("GET /bkt", "")
}

func TestPrincipalsNameOneUserForEver(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	carol, account := e.actor(e.user("carol")), e.account(bob.key)
	e.user(account) // a name that looks like bob's number
	for _, principal := range []string{
		`"AWS":"` + account, `"AWS":"` + iam.RootARN(account), `"CanonicalUser":"` + bob.id,
		`"AWS":"arn:aws:iam:::user/bob`, `"AWS":"arn:aws:iam::bob:root`,
	} {
		alice.setPolicy(strings.Replace(allow("*", "ListBucket", ""), `"AWS":"*`, principal, 1))
		bob.can("GET /bkt", "", "x-amz-expected-bucket-owner", e.account(alice.key))
		bob.cannot("GET /bkt", "", "x-amz-expected-bucket-owner", account)
		carol.cannot("GET /bkt", "")
	}
	require.NoError(t, e.iam.RemoveAccount(t.Context(), "bob"))
	e.actor(e.user("bob")).cannot("GET /bkt", "")
}

// GET-2, GET-3, GET-4.
func TestWhatAReaderIsTold(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, bob, nobody := e.cast()
	alice.can("PUT /bkt/k", "data", "x-amz-tagging", "a=b")
	alice.can("PUT /bkt/secret", "data")
	for _, ownership := range []string{"ObjectWriter", "BucketOwnerEnforced"} {
		alice.can("PUT /bkt?ownershipControls", ownershipOf(ownership))
		alice.setPolicy(allow("*", "GetObject", "/k*"), allow("bob", "GetObjectTagging", "/*"),
			allow("bob", "ListBucket", "", `"StringLike":{"s3:prefix":["k*","x*"]}`))
		for _, request := range []string{"GET /bkt/k2", "HEAD /bkt/k2", "GET /bkt/x", "GET /bkt/secret?partNumber=9"} {
			nobody.cannot(request, "")
		}
		bob.fails("NoSuchKey", "GET /bkt/k2", "")
		bob.fails("NoSuchKey", "GET /bkt/x", "")
		bob.cannot("GET /bkt/y", "")
		bob.cannot("GET /bkt/y?tagging", "")
		bob.cannot("GET /bkt/secret", "", "If-Match", "other")
		nobody.fails("InvalidRequest", "GET /bkt/k?response-content-type=text/html", "")
		bob.can("GET /bkt/k?response-content-type=text/html", "")
		for count, a := range map[string]actor{"1": bob, "": nobody} {
			resp, _ := a.do("HEAD /bkt/k", "")
			require.Equal(t, count, resp.Header.Get("x-amz-tagging-count"))
		}
	}
}

// D.3: bob may do all, but only if the condition holds, which the second request breaks.
func TestConditionKeys(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	alice.can("PUT /bkt/k", "data")
	type call []string // request, body, headers
	getK := call{"GET /bkt/k", ""}
	putK := func(headers ...string) call { return append(call{"PUT /bkt/new", "x"}, headers...) }
	for _, c := range []struct {
		condition string
		good, bad call
	}{
		{`"IpAddress":{"aws:SourceIp":["127.0.0.0/8","::1"]}`, getK, nil},
		{`"IpAddress":{"aws:SourceIp":"10.0.0.1"}`, nil, append(getK, "X-Forwarded-For", "10.0.0.1")},
		{`"Bool":{"aws:SecureTransport":true}`, nil, getK},
		{`"DateGreaterThan":{"aws:CurrentTime":"2020-01-01","aws:EpochTime":"2020-01-01"}`, getK, nil},
		{fmt.Sprintf(`"StringEquals":{"aws:PrincipalAccount":%q,"aws:userid":%[1]q,"aws:PrincipalArn":%q,"aws:username":"bob",
			"aws:PrincipalType":"Account","s3:ResourceAccount":%q,"aws:RequestedRegion":"us-east-1","s3:authType":"REST-HEADER",
			"s3:signatureversion":"AWS4-HMAC-SHA256","aws:PrincipalIsAWSService":"false"},"NumericLessThan":{"s3:signatureAge":900000}`,
			e.account(bob.key), iam.RootARN(e.account(bob.key)), e.account(alice.key)), getK, nil},
		{`"StringEquals":{"aws:SourceVpc":"vpc-1"}`, nil, getK},
		{`"StringLike":{"aws:Referer":"https://a/*"}`, append(getK, "Referer", "https://a/b"), getK},
		{`"StringEquals":{"s3:prefix":["","${aws:username}/"]}`, call{"GET /bkt?prefix=bob/", ""}, call{"GET /bkt?prefix=alice/&prefix=bob/", ""}},
		{`"StringEquals":{"s3:prefix":""}`, call{"GET /bkt?prefix=", ""}, call{"GET /bkt/k?prefix=", ""}},
		{`"NumericLessThan":{"s3:max-keys":11}`, call{"GET /bkt?max-keys=10", ""}, call{"GET /bkt", ""}},
		{`"StringEquals":{"s3:VersionId":"null"}`, call{"GET /bkt/k?versionId=null", ""}, getK},
		{`"StringEquals":{"s3:x-amz-acl":"bucket-owner-full-control"}`, putK("x-amz-acl", "bucket-owner-full-control"), putK()},
		{`"StringEquals":{"s3:x-amz-storage-class":"STANDARD"}`, putK("x-amz-storage-class", "STANDARD"), putK()},
		{`"Null":{"s3:if-none-match":false}`, call{"PUT /bkt/once", "x", "If-None-Match", "*"}, putK()},
		{`"StringNotLike":{"s3:x-amz-copy-source":"bkt/k*"}`, putK(), call{"PUT /bkt/new", "", "x-amz-copy-source", "/bkt/%6B"}},
		{`"StringEquals":{"s3:RequestObjectTag/a":"1"}`, putK("x-amz-tagging", "a=1"), putK("x-amz-tagging", "a=2")},
		{
			`"ForAllValues:StringEquals":{"s3:RequestObjectTagKeys":"a"}`,
			call{"PUT /bkt/k?tagging", oneTag("a", "1")}, call{"PUT /bkt/k?tagging", oneTag("b", "1"), "x-amz-tagging", "a=1"},
		},
		{`"StringEquals":{"aws:RequestTag/a":"1"}`, call{"PUT /bkt?tagging", oneTag("a", "1")}, call{"PUT /bkt?tagging", oneTag("a", "2")}},
	} {
		alice.setPolicy(allow("bob", "*", "*", c.condition))
		if c.good != nil {
			bob.can(c.good[0], c.good[1], c.good[2:]...)
		}
		if c.bad != nil {
			bob.cannot(c.bad[0], c.bad[1], c.bad[2:]...)
		}
	}

	alice.setPolicy(allow("bob", "*", "*", `"StringEquals":{"aws:ResourceTag/a":"1"}`))
	bob.cannot("GET /bkt/k", "")
	alice.can("PUT /bkt?abac", "<AbacStatus><Status>Enabled</Status></AbacStatus>")
	bob.can("GET /bkt/k", "")

	alice.setPolicy(deny("*", "*", "*", `"NumericLessThanIfExists":{"s3:TlsVersion":1.2}`))
	alice.cannot("GET /bkt", "")
	tls := httptest.NewTLSServer(e.gateway)
	defer tls.Close()
	_, err := e.alice(func(o *s3.Options) { o.BaseEndpoint, o.HTTPClient = &tls.URL, tls.Client() }).
		ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: new("bkt")})
	require.NoError(t, err)
}

// TG-4.
func TestTagsDecide(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	alice.can("PUT /bkt/open", "data", "x-amz-tagging", "for=bob")
	alice.can("PUT /bkt/shut", "data", "x-amz-tagging", "for=carol")
	const his = `"StringEquals":{"s3:ExistingObjectTag/for":"${aws:username}"}`
	alice.setPolicy(allow("bob", "GetObject* PutObjectTagging", "/*", his), allow("bob", "PutObject", "/copy"))
	for _, query := range []string{"", "?tagging", "?acl", "?attributes"} {
		bob.can("GET /bkt/open"+query, "", "x-amz-object-attributes", "ETag")
		bob.cannot("GET /bkt/shut"+query, "", "x-amz-object-attributes", "ETag")
	}
	bob.cannot("PUT /bkt/shut?tagging", oneTag("for", "bob"))
	bob.cannot("PUT /bkt/copy", "", "x-amz-copy-source", "bkt/shut", "x-amz-tagging-directive", "REPLACE")
	bob.can("PUT /bkt/copy", "", "x-amz-copy-source", "bkt/open", "x-amz-tagging-directive", "REPLACE")
	bob.cannot("PUT /bkt/copy", "", "x-amz-copy-source", "bkt/open") // it would set tags
	bob.cannot("PUT /bkt/copy", "x", "x-amz-tagging", "for=bob")

	alice.setPolicy(allow("bob", "GetObject*", "/*"), allow("bob", "PutObject*", "/*", `"StringEquals":{"s3:RequestObjectTag/for":"bob"}`))
	bob.can("PUT /bkt/copy", "", "x-amz-copy-source", "bkt/open")
	bob.cannot("PUT /bkt/copy", "", "x-amz-copy-source", "bkt/shut", "x-amz-tagging", "for=bob")
}

// An object that is replaced between any two steps of a request is neither shown to nor changed
// by who had a right to the old one only.
func TestAReplacedObjectIsDecidedAnew(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	alice.setPolicy(allow("bob", "GetObject* PutObjectTagging", "/*", `"StringEquals":{"s3:ExistingObjectTag/is":"open"}`))
	for request, body := range map[string]string{"GET /bkt/k": "", "GET /bkt/k?tagging": "", "PUT /bkt/k?tagging": oneTag("is", "open")} {
		for step := range int32(3) {
			alice.can("PUT /bkt/k", "open", "x-amz-tagging", "is=open")
			var calls atomic.Int32
			replace := func() error {
				if calls.Add(1) == step+1 {
					alice.do("PUT /bkt/k", "secret", "x-amz-tagging", "is=secret")
				}
				return nil
			}
			e.faults.set(func(f *faults) { f.ask, f.do = replace, replace })
			_, answer := bob.do(request, body)
			e.faults.set(func(f *faults) { f.ask, f.do = nil, nil })
			require.NotContains(t, answer, "secret", "%s, step %d", request, step)
			require.Equal(t, calls.Load() > step, strings.Contains(alice.can("GET /bkt/k?tagging", ""), "secret"), "%s, step %d", request, step)
		}
	}
}

func TestDecisionsReadNoMoreThanTheOperation(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, bob, _ := e.cast()
	alice.can("PUT /bkt/k", "data", "x-amz-tagging", "a=1")
	alice.setPolicy(allow("bob", "GetObject", "/*", `"StringEquals":{"s3:ExistingObjectTag/a":"1"}`))
	var reads atomic.Int32
	e.faults.set(func(f *faults) { f.ask = func() error { reads.Add(1); return nil } })
	alice.can("PUT /bkt/other", "data")
	alice.can("GET /bkt/k", "")
	bob.can("GET /bkt/k", "")
	require.EqualValues(t, 2, reads.Load())
}

func TestVersionsAndLocksHaveActionsOfTheirOwn(t *testing.T) {
	e := newEnv(t)
	e.actor(e.key).can("PUT /bkt", "", "x-amz-bucket-object-lock-enabled", "true")
	alice, bob, _ := e.cast()
	in := func(days int) string { return time.Now().AddDate(0, 0, days).UTC().Format(time.RFC3339) }
	lock := []string{lockModeHeader, "GOVERNANCE", lockUntilHeader, in(1)}
	version := map[string]string{}
	for _, key := range []string{"a", "b", "c"} {
		resp, _ := alice.do("PUT /bkt/"+key, "data", lock...)
		version[key] = resp.Header.Get(versionHeader)
	}
	alice.setPolicy(allow("bob", "GetObject PutObject DeleteObject", "/*"), allow("bob", "DeleteObjectVersion", "/a"),
		allow("bob", "DeleteObjectVersion BypassGovernanceRetention", "/b"),
		allow("bob", "PutObjectRetention", "/c", `"NumericLessThan":{"s3:object-lock-remaining-retention-days":10}`))
	resp, _ := bob.do("GET /bkt/a", "")
	require.Empty(t, resp.Header.Get(lockModeHeader))
	bob.cannot("GET /bkt/a?versionId="+version["a"], "")
	bob.cannot("PUT /bkt/x", "", "x-amz-copy-source", "bkt/a?versionId="+version["a"])
	bob.cannot("PUT /bkt/x", "x", lock...)
	bob.cannot("PUT /bkt/x", "x", legalHoldHeader, "ON")
	retain := func(days int) string {
		return "<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>" + in(days) + "</RetainUntilDate></Retention>"
	}
	bob.cannot("PUT /bkt/c?retention", retain(20), lockUntilHeader, in(5))
	bob.can("PUT /bkt/c?retention", retain(5))
	bob.cannot("PUT /bkt/c?retention", retain(2), "x-amz-bypass-governance-retention", "true")

	doc := "<Delete>"
	for key, id := range version {
		doc += "<Object><Key>" + key + "</Key><VersionId>" + id + "</VersionId></Object>"
	}
	answer := bob.can("POST /bkt?delete", doc+"</Delete>", "x-amz-bypass-governance-retention", "true")
	require.Equal(t, "b", element(element(answer, "Deleted"), "Key"))
	require.Equal(t, 2, strings.Count(answer, "<Code>AccessDenied"))
}

func TestAnUploadInPartsIsJudgedByHowItBegan(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	carol := e.actor(e.user("carol"))
	const class = `"StringEquals":{"s3:x-amz-storage-class":"STANDARD"}`
	alice.setPolicy(allow("bob", "PutObject", "/*", class), allow("carol", "PutObject", "/*", class))
	bob.uploadInParts("k", "x-amz-storage-class", "STANDARD")
	hers := element(alice.can("POST /bkt/k?uploads", ""), "UploadId")
	bob.cannot("PUT /bkt/k?partNumber=1&uploadId="+hers, "x", "x-amz-storage-class", "STANDARD")

	his := "/bkt/k?uploadId=" + element(bob.can("POST /bkt/k?uploads", "", "x-amz-storage-class", "STANDARD"), "UploadId")
	parts := bob.can("GET "+his, "")
	require.Equal(t, "bob", element(element(parts, "Initiator"), "DisplayName"))
	require.Equal(t, "alice", element(element(parts, "Owner"), "DisplayName"))
	carol.cannot("DELETE "+his, "")
	bob.can("DELETE "+his, "")
}

func TestCallingAWriteAReplicaEvadesNoDeny(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	alice.setPolicy(allow("bob", "*", "*"), deny("bob", "DeleteObject PutObject", "/*"))
	bob.cannot("DELETE /bkt/k", "", "x-amz-cairn-replica", originAt(e.gateway.now()))
	bob.cannot("PUT /bkt/k", "x", "x-amz-cairn-replica", originAt(e.gateway.now()))
}

func TestServicesWriteOnlyForWhomThePolicyNames(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, bob, _ := e.cast()
	logsOf := func(a actor) actor {
		return actor{e: e, service: iam.ServiceCall{Principal: iam.LoggingService, SourceARN: "arn:aws:s3:::src", SourceOwner: a.id}.Identity()}
	}
	logsOf(alice).cannot("PUT /bkt/log", "x")
	logsOf(alice).cannot("GET /", "")
	alice.can("PUT /bkt?acl", "", "x-amz-acl", "log-delivery-write")
	logsOf(alice).can("PUT /bkt/log", "x")
	logsOf(bob).cannot("PUT /bkt/log", "x")
	alice.can("GET /bkt/log", "")

	alice.can("PUT /bkt?acl", "", "x-amz-acl", "private")
	statement := allow("*", "PutObject", "/*", `"ArnLike":{"aws:SourceArn":"arn:aws:s3:::src"}`, `"StringEquals":{"aws:SourceAccount":"`+e.account(bob.key)+`"}`)
	alice.setPolicy(strings.Replace(statement, `"AWS":"*"`, `"Service":"logging.s3.amazonaws.com"`, 1),
		deny("*", "PutObject", "/*", `"Bool":{"aws:SecureTransport":false}`))
	logsOf(bob).can("PUT /bkt/log", "x", "x-amz-acl", "bucket-owner-full-control")
	logsOf(alice).cannot("PUT /bkt/log", "x")
}

func TestFormsAndAnonymousBodies(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, _, nobody := e.cast()
	alice.setPolicy(allow("*", "PutObject", "/in/*"), deny("*", "PutObject", "/*", `"StringEquals":{"s3:authType":"POST"}`))
	for want, fields := range map[int][][]string{
		http.StatusNoContent: {{"key", "in/a"}},
		http.StatusForbidden: {{"key", "out"}, {"key", "in/a", "acl", "public-read"}, {"key", "in/a", "tagging", oneTag("a", "1")}},
	} {
		for _, f := range fields {
			resp, body := e.sendForm("bkt", makeForm(t, []byte("x"), f...))
			require.Equal(t, want, resp.StatusCode, "%v: %s", f, body)
		}
	}
	resp, _ := e.post("bkt", nil, `{"key":"in/b"}`, "key", "in/b")
	require.Equal(t, http.StatusForbidden, resp.StatusCode)

	chunked := func(payload string) int {
		resp, _ := e.send(e.rawRequest(put, "/bkt/in/c", strings.NewReader("5\r\nhello\r\n0\r\nx-amz-checksum-crc32:NhCmhg==\r\n\r\n"),
			"X-Amz-Content-Sha256", payload, "X-Amz-Trailer", "x-amz-checksum-crc32", "X-Amz-Decoded-Content-Length", "5"))
		return resp.StatusCode
	}
	require.Equal(t, http.StatusBadRequest, chunked("STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER"))
	require.Equal(t, http.StatusOK, chunked("STREAMING-UNSIGNED-PAYLOAD-TRAILER"))
	require.Equal(t, "hello", alice.can("GET /bkt/in/c", ""))
	nobody.fails("XAmzContentSHA256Mismatch", "PUT /bkt/in/d", "x", "X-Amz-Content-Sha256", emptyHash)
}

// A.20 Request Payment.
func TestRequesterPays(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, bob, nobody := e.cast()
	alice.can("PUT /bkt/k", "data", "x-amz-acl", "public-read")
	payer := func(who string) string {
		return "<RequestPaymentConfiguration><Payer>" + who + "</Payer></RequestPaymentConfiguration>"
	}
	alice.fails("MalformedXML", "PUT /bkt?requestPayment", payer("Nobody"))
	alice.can("PUT /bkt?requestPayment", payer("Requester"))
	require.Equal(t, "Requester", element(alice.can("GET /bkt?requestPayment", ""), "Payer"))
	bob.cannot("GET /bkt/k", "")
	nobody.cannot("GET /bkt/k", "", "x-amz-request-payer", "requester")
	for charged, a := range map[string]actor{"requester": bob, "": alice} {
		resp, _ := a.do("GET /bkt/k?x-amz-request-payer=requester", "")
		require.Equal(t, http.StatusOK, resp.StatusCode)
		require.Equal(t, charged, resp.Header.Get("x-amz-request-charged"))
	}
	alice.can("PUT /bkt?requestPayment", payer("BucketOwner"))
	nobody.can("GET /bkt/k", "")
}
