package s3api

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	dataETag = `"8d777f385d3dfec8815d20f7496026dc"` // of "data"
	longAgo  = "Mon, 01 Jan 2001 00:00:00 GMT"
	farAhead = "Fri, 01 Jan 2100 00:00:00 GMT"
)

// routeRequest returns a request for a route, on the bucket "bkt" and its object "k".
func routeRequest(r route) (request string, headers []string) {
	request = r.method + " " + [...]string{"/", "/bkt", "/bkt/k"}[r.level]
	switch r.sub {
	case copySub:
		return request, []string{"X-Amz-Copy-Source", "bkt/source"}
	case copyPartSub:
		return request + "?uploadId=u&partNumber=1", []string{"X-Amz-Copy-Source", "bkt/source"}
	case "renameObject":
		return request + "?renameObject", []string{"X-Amz-Rename-Source", "source"}
	case "list-type":
		return request + "?list-type=2", nil
	}
	return request + "?" + r.sub, nil
}

func TestAnUnknownOperationIsNotTakenForAPlainOne(t *testing.T) {
	e := newEnv(t)
	alice, _, _ := e.cast()
	alice.can("PUT /bkt/k", "data")
	for _, request := range []string{
		"GET /bkt/k?annotation", "PUT /bkt/k?annotation&annotationName=a", "PUT /bkt/k?of-next-year", "DELETE /bkt/k?of-next-year=", "DELETE /bkt?of-next-year",
	} {
		resp, _ := alice.do(request, "")
		require.Equal(t, http.StatusNotImplemented, resp.StatusCode, request)
	}
	resp, _ := alice.do("PUT /bkt/k", "", "X-Amz-Object-Lock-Event-Hold", "ON")
	require.Equal(t, http.StatusNotImplemented, resp.StatusCode)
	alice.can("GET /bkt/k?12345", "", "If-Match", dataETag)
}

// No operation succeeds under a condition that is false, whether it has the condition or not.
func TestNoOperationSkipsAFalseCondition(t *testing.T) {
	e := newEnv(t)
	alice, _, _ := e.cast()
	alice.can("PUT /bkt/k", "data")
	alice.can("PUT /bkt/source", "data")
	conditions := map[string]string{
		"X-Amz-If-Match-Size": "9", "X-Amz-If-Match-Last-Modified-Time": longAgo, "X-Amz-If-Match-Initiated-Time": longAgo,
		"X-Amz-Expected-Bucket-Owner": "111111111111", "X-Amz-Source-Expected-Bucket-Owner": "111111111111",
		"X-Amz-Copy-Source-Range": "bytes=8-9", "X-Amz-Write-Offset-Bytes": "9", "X-Amz-Mp-Object-Size": "9",
		"Content-Range": "bytes 0-0/9", "If-Matches": "x", "X-Amz-Copy-Source-If-Size": "9",
	}
	for _, prefix := range []string{"If-", "X-Amz-Copy-Source-If-", "X-Amz-Rename-Source-If-"} {
		maps.Copy(conditions, map[string]string{
			prefix + "Match": `"other"`, prefix + "None-Match": dataETag, prefix + "Modified-Since": farAhead, prefix + "Unmodified-Since": longAgo,
		})
	}
	for r, op := range operations {
		request, headers := routeRequest(r)
		for name, value := range conditions {
			honored := name == expectedOwnerHeader || slices.Contains(honoredHeaders[name], op.name)
			revalidates := !honored && (r.method == get || r.method == head) && slices.Contains(cacheValidators, name)
			if r.method == http.MethodOptions || revalidates {
				continue
			}
			resp, answer := alice.do(request, "", append(headers, name, value)...)
			require.GreaterOrEqual(t, resp.StatusCode, 300, "%s with %s", op.name, name)
			if !honored && r.method != head {
				require.Equal(t, strings.ToLower(name), element(answer, "Header"), "%s: %s", op.name, answer)
			}
		}
	}
	require.Equal(t, "data", alice.can("GET /bkt/k", "", "X-Amz-Meta-What-If-Not", "x"))
	alice.can("GET /bkt", "", "If-Modified-Since", farAhead, "If-None-Match", dataETag)
}

func TestUnreadableConditionsChangeNothing(t *testing.T) {
	e := newEnv(t)
	alice, _, _ := e.cast()
	alice.can("PUT /bkt/k", "data")
	alice.can("PUT /bkt/source", "other")
	const source = "X-Amz-Copy-Source"
	for _, c := range [][]string{ // code, request, headers
		{"InvalidArgument", "PUT /bkt/k", "If-Match", ""},
		{"InvalidArgument", "PUT /bkt/k", "If-Match", `""`},
		{"InvalidArgument", "PUT /bkt/k", "If-None-Match", `""`},
		{"InvalidArgument", "PUT /bkt/k", "If-None-Match", `"a", ` + dataETag},
		{"InvalidArgument", "PUT /bkt/k", "If-None-Match", `"a" ` + dataETag},
		{"PreconditionFailed", "PUT /bkt/k", "If-None-Match", `"*"`},
		{"PreconditionFailed", "PUT /bkt/k", "If-Match", "W/" + dataETag},
		{"PreconditionFailed", "GET /bkt/k", "If-Match", "W/" + dataETag},
		{"PreconditionFailed", "DELETE /bkt/k", "If-Match", "W/" + dataETag},
		{"InvalidArgument", "DELETE /bkt/k", "If-Match", `""`},
		{"InvalidArgument", "DELETE /bkt/k", "X-Amz-If-Match-Size", ""},
		{"InvalidArgument", "DELETE /bkt/k", expectedOwnerHeader, ""},
		{"InvalidArgument", "PUT /bkt/k", offsetHeader, ""},
		{"InvalidArgument", "PUT /bkt/k", source, ""},
		{"InvalidArgument", "PUT /bkt/k", source, "bkt/source?versionid=null"},
		{"InvalidArgument", "PUT /bkt/k", source, "bkt/source", source + "-If-Unmodified-Since", "yesterday"},
		{"PreconditionFailed", "PUT /bkt/k", source, "bkt/source", source + "-If-Unmodified-Since", "Mon, 1 Jan 2001 00:00:00 GMT"},
		{"InvalidArgument", "PUT /bkt/k?partNumber=1"},
		{"InvalidArgument", "PUT /bkt/k?versionId=null"},
		{"InvalidArgument", "DELETE /bkt/k?partNumber=1"},
		{"InvalidArgument", "DELETE /bkt/k?versionId=" + strings.Repeat("AB", 16)},
	} {
		alice.fails(c[0], c[1], "", c[2:]...)
	}
	for _, c := range [][]string{ // status, method, header, its lines
		{"400", put, "If-None-Match", `"a"`, "*"},
		{"304", get, "If-None-Match", `"a"`, dataETag},
		{"400", remove, "X-Amz-If-Match-Size", "4", "9"},
	} {
		req := e.rawRequest(c[1], "/bkt/k", nil)
		req.Header[c[2]] = c[3:]
		alice.sign(req)
		resp, _ := e.send(req)
		require.Equal(t, c[0], resp.Status[:3], c)
	}
	require.Equal(t, "data", alice.can("GET /bkt/k", ""))
}

func TestNotModifiedHasTheHeadersOfTheCache(t *testing.T) {
	e := newEnv(t, classicBuckets)
	e.bucket("site")
	alice := e.actor(e.key)
	alice.can("PUT /site/index.html", "data", "Cache-Control", "no-cache", "Expires", farAhead, "X-Amz-Acl", "public-read")
	alice.can("PUT /site?cors", "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>")
	e.website(indexDocument)
	requireHeaders := func(resp *http.Response, cacheControl, expires string) {
		t.Helper()
		require.Equal(t, http.StatusNotModified, resp.StatusCode)
		h := resp.Header
		require.Equal(t, []string{dataETag, cacheControl, expires}, []string{h.Get("ETag"), h.Get("Cache-Control"), h.Get("Expires")})
		require.NotEmpty(t, h.Get("Date"))
		require.Contains(t, h.Get("Vary"), "Origin")
	}
	for _, method := range []string{get, head} {
		for name, value := range map[string]string{"If-None-Match": dataETag, "If-Modified-Since": httpTime(time.Now().Add(time.Hour))} {
			headers := []string{name, value, "Origin", "https://a.test"}
			resp, _ := alice.do(method+" /site/index.html", "", headers...)
			requireHeaders(resp, "no-cache", farAhead)
			resp, _ = alice.do(method+" /site/index.html?response-cache-control=private&response-expires=0", "", headers...)
			requireHeaders(resp, "private", "0")
			resp, _ = e.browse(method, "/?response-cache-control=private", headers...)
			requireHeaders(resp, "no-cache", farAhead)
		}
	}
}
