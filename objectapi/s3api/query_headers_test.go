package s3api

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/checksum"
)

// sendPresigned presigns a request with its query, then adds the headers without signing them.
func (a actor) sendPresigned(request, body string, headers ...string) (*http.Response, string) {
	method, target, _ := strings.Cut(request, " ")
	req := a.e.rawRequest(method, target, nil)
	a.e.presign(req, a.key)
	if body != "" {
		req.Body, req.ContentLength = io.NopCloser(strings.NewReader(body)), int64(len(body))
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	return a.e.send(req)
}

func (a actor) presignedGives(code, request, body string, headers ...string) string {
	a.e.t.Helper()
	resp, answer := a.sendPresigned(request, body, headers...)
	require.Equal(a.e.t, code, element(answer, "Code"), "%s: %s", request, answer)
	require.Equal(a.e.t, code == "", resp.StatusCode < 300, request)
	return answer
}

func TestQueryParametersActAsHeaders(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, _, nobody := e.cast()
	const settings = "x-amz-meta-owner=u%2017&X-Amz-Acl=public-read&x-amz-storage-class=STANDARD_IA&x-amz-tagging=a%3Db"
	check := func(key string) {
		t.Helper()
		resp, body := nobody.do("GET /bkt/"+key, "")
		require.Equal(t, "bytes", body)
		require.Equal(t, "u 17", resp.Header.Get("X-Amz-Meta-Owner"))
		require.Equal(t, "STANDARD_IA", resp.Header.Get("X-Amz-Storage-Class"))
		require.Equal(t, "b", element(alice.can("GET /bkt/"+key+"?tagging", ""), "Value"))
	}

	alice.presignedGives("", "PUT /bkt/put?"+settings, "bytes")
	check("put")

	alice.can("PUT /bkt/source", "bytes")
	alice.presignedGives("", "PUT /bkt/copy?x-amz-copy-source=bkt%2Fsource&x-amz-metadata-directive=REPLACE&x-amz-tagging-directive=REPLACE&"+settings, "")
	check("copy")

	id := element(alice.presignedGives("", "POST /bkt/parts?uploads&"+settings, ""), "UploadId")
	resp, _ := alice.sendPresigned("PUT /bkt/parts?partNumber=1&uploadId="+id, "bytes")
	alice.can("POST /bkt/parts?uploadId="+id,
		"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"+resp.Header.Get("ETag")+"</ETag></Part></CompleteMultipartUpload>")
	check("parts")

	alice.can("PUT /bkt/header-signed?"+settings, "bytes")
	check("header-signed")

	alice.presignedGives("AccessDenied", "GET /bkt/put?x-amz-expected-bucket-owner=111122223333", "")
}

func TestPoliciesSeeQueryParameters(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, bob, _ := e.cast()
	alice.setPolicy(
		allow("bob", "PutObject", "/*", `"StringEquals":{"s3:x-amz-storage-class":"STANDARD_IA"}`),
		deny("*", "PutObject", "/signed/*", `"StringEquals":{"s3:x-amz-content-sha256":"UNSIGNED-PAYLOAD"}`))
	bob.presignedGives("", "PUT /bkt/k?x-amz-storage-class=STANDARD_IA", "x")
	bob.presignedGives("AccessDenied", "PUT /bkt/k?x-amz-storage-class=STANDARD", "x")
	bob.presignedGives("AccessDenied", "PUT /bkt/k?x-amz-storage-class=STANDARD_IA&x-amz-acl=public-read", "x")
	alice.can("PUT /bkt/private", "x")
	bob.presignedGives("AccessDenied", "PUT /bkt/k?x-amz-storage-class=STANDARD_IA&x-amz-copy-source=bkt%2Fprivate", "")
	bob.presignedGives("AccessDenied", "PUT /bkt/signed/k?x-amz-storage-class=STANDARD_IA&X-Amz-Content-Sha256=UNSIGNED-PAYLOAD", "x")
}

func TestChecksumsInTheQuery(t *testing.T) {
	e := newEnv(t)
	alice, _, _ := e.cast()
	for _, a := range checksum.All {
		put := func(of string) string {
			return "PUT /bkt/k?x-amz-sdk-checksum-algorithm=" + a.String() + "&" + a.Header() + "=" + url.QueryEscape(b64(a.Sum([]byte(of))))
		}
		alice.presignedGives("", put(""), "the SDK did not know this body")
		alice.presignedGives("", put(""), "")
		alice.presignedGives("", put("right"), "right")
		alice.presignedGives("BadDigest", put("right"), "wrong")
		resp, body := alice.sendPresigned("GET /bkt/k?x-amz-checksum-mode=ENABLED", "")
		require.Equal(t, "right", body)
		require.Equal(t, b64(a.Sum([]byte(body))), resp.Header.Get(a.Header()))
	}
}

func TestBadQueryParametersAreRejected(t *testing.T) {
	e := newEnv(t)
	alice, _, _ := e.cast()
	alice.presignedGives("InvalidArgument", "PUT /bkt/k?x-amz-meta-a=1%0D%0ASet-Cookie%3A%20x", "x")
	alice.presignedGives("InvalidArgument", "PUT /bkt/k?x-amz-meta-a%20b=1", "x")
	alice.presignedGives("InvalidStorageClass", "PUT /bkt/k?x-amz-storage-class=FAST", "x")
	alice.presignedGives("RequestHeaderSectionTooLarge", "PUT /bkt/k?x-amz-meta-a="+strings.Repeat("x", maxHeaders), "x")
	alice.presignedGives("InvalidRequest", "PUT /bkt/k?x-amz-meta-a=1", "x", "X-Amz-Meta-A", "2")
	alice.presignedGives("AccessDenied", "PUT /bkt/k?x-amz-meta-a=1", "x", "X-Amz-Meta-B", "1")
	alice.fails("NoSuchKey", "GET /bkt/k", "")
	alice.presignedGives("", "PUT /bkt/k?x-amz-meta-a=1", "x", "X-Amz-Meta-A", "1")

	req := e.rawRequest("PUT", "/bkt/k?x-amz-meta-a=1", nil)
	e.presign(req, alice.key)
	req.URL.RawQuery += "&x-amz-meta-added=1"
	_, answer := e.send(req)
	require.Equal(t, "SignatureDoesNotMatch", element(answer, "Code"))
}
