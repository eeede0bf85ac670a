package s3api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"
)

var corsRules = []types.CORSRule{
	{
		ID: aws.String("app"), AllowedOrigins: []string{"https://*.example.com"}, AllowedMethods: []string{"PUT", "GET"},
		AllowedHeaders: []string{"Content-Type", "x-amz-*"}, ExposeHeaders: []string{"ETag"}, MaxAgeSeconds: aws.Int32(0),
	},
	{AllowedOrigins: []string{"*"}, AllowedMethods: []string{"GET"}},
}

func (e *env) corsBucket() string {
	b := e.bucket("shared")
	_, err := e.alice().PutBucketCors(e.t.Context(), &s3.PutBucketCorsInput{Bucket: &b, CORSConfiguration: &types.CORSConfiguration{CORSRules: corsRules}})
	require.NoError(e.t, err)
	return b
}

// allowed returns the CORS headers of an answer without their common beginning.
func allowed(resp *http.Response) map[string]string {
	all := map[string]string{}
	for name := range resp.Header {
		if short, ok := strings.CutPrefix(name, "Access-Control-"); ok {
			all[short] = resp.Header.Get(name)
		}
	}
	return all
}

// CO-1.
func TestCORSConfiguration(t *testing.T) {
	e := newEnv(t)
	b := e.corsBucket()
	const origin, method = "<AllowedOrigin>*</AllowedOrigin>", "<AllowedMethod>GET</AllowedMethod>"
	for rule, want := range map[string]string{
		origin: "MalformedXML",
		method: "MalformedXML",
		origin + method + "<MaxAgeSeconds>-1</MaxAgeSeconds>":                                  "MalformedXML",
		origin + method + strings.Repeat("</CORSRule><CORSRule>"+origin+method, 100):           "MalformedXML",
		origin + method + "<AllowedHeader>" + strings.Repeat("x", 64<<10) + "</AllowedHeader>": "MalformedXML",
		origin + "<AllowedMethod>PATCH</AllowedMethod>":                                        "InvalidRequest",
		method + "<AllowedOrigin>*.*</AllowedOrigin>":                                          "InvalidRequest",
		origin + method + "<ExposeHeader>*</ExposeHeader>":                                     "InvalidRequest",
		origin + method + "<ExposeHeader>a&#10;Set-Cookie: b</ExposeHeader>":                   "InvalidRequest",
	} {
		_, body := e.raw(put, "/shared?cors", strings.NewReader("<CORSConfiguration><CORSRule>"+rule+"</CORSRule></CORSConfiguration>"))
		require.Equal(t, want, element(body, "Code"), "%.200s", rule)
	}
	out, err := e.alice().GetBucketCors(t.Context(), &s3.GetBucketCorsInput{Bucket: &b})
	require.NoError(t, err)
	require.Equal(t, corsRules, out.CORSRules)

	_, err = e.alice().DeleteBucketCors(t.Context(), &s3.DeleteBucketCorsInput{Bucket: &b})
	require.NoError(t, err)
	_, err = e.alice().GetBucketCors(t.Context(), &s3.GetBucketCorsInput{Bucket: &b})
	code(t, "NoSuchCORSConfiguration", err)
}

// CO-2, CO-4, CO-5.
func TestPreflight(t *testing.T) {
	e := newEnv(t)
	b := e.corsBucket()
	e.bucket("closed")
	ask := func(target, origin, method, headers string) (*http.Response, string) {
		return e.send(e.rawRequest(http.MethodOptions, target, nil,
			"Origin", origin, "Access-Control-Request-Method", method, "Access-Control-Request-Headers", headers))
	}

	signed, err := s3.NewPresignClient(e.alice()).PresignPutObject(t.Context(), &s3.PutObjectInput{Bucket: &b, Key: aws.String("k")})
	require.NoError(t, err)
	resp, body := ask(strings.TrimPrefix(signed.URL, e.server.URL), "https://app.example.com", "PUT", "content-type, X-Amz-Meta-A")
	require.Equal(t, http.StatusOK, resp.StatusCode, body)
	require.Equal(t, map[string]string{
		"Allow-Origin": "https://app.example.com", "Allow-Credentials": "true", "Allow-Methods": "PUT, GET",
		"Allow-Headers": "content-type, x-amz-meta-a", "Expose-Headers": "ETag", "Max-Age": "0",
	}, allowed(resp))
	require.Equal(t, "Origin, Access-Control-Request-Headers, Access-Control-Request-Method", resp.Header.Get("Vary"))

	resp, _ = ask("/shared?uploads", "https://other.test", "GET", "")
	require.Equal(t, map[string]string{"Allow-Origin": "*", "Allow-Methods": "GET"}, allowed(resp))

	for _, c := range []struct{ target, origin, method, headers, code, message string }{
		{"/shared/k", "https://app.example.com.evil.test", "PUT", "", "AccessForbidden", "not allowed"},
		{"/shared/k", "https://example.com", "PUT", "", "AccessForbidden", "not allowed"},
		{"/shared/k", "https://app.example.com", "DELETE", "", "AccessForbidden", "not allowed"},
		{"/shared/k", "https://app.example.com", "PUT", "content-type,range", "AccessForbidden", "not allowed"},
		{"/closed/k", "https://app.example.com", "GET", "", "AccessForbidden", "CORS is not enabled for this bucket"},
		{"/missing/k", "https://app.example.com", "GET", "", "AccessForbidden", "Bucket not found"},
		{"/shared/k", "", "GET", "", "BadRequest", "Origin"},
		{"/shared/k", "https://app.example.com", "", "", "BadRequest", "Method"},
	} {
		resp, body := ask(c.target, c.origin, c.method, c.headers)
		require.Equal(t, c.code, element(body, "Code"), "%v", c)
		require.Contains(t, element(body, "Message"), c.message)
		require.Empty(t, allowed(resp))
	}
}

// CO-3: the rules add headers, also to errors, and neither grant nor refuse anything.
func TestCORSOfActualRequests(t *testing.T) {
	e := newEnv(t)
	e.corsBucket()
	const app = "https://app.example.com"
	resp, _ := e.raw(put, "/shared/k", strings.NewReader("x"), "Origin", app)
	require.Equal(t, http.StatusOK, resp.StatusCode)
	require.Equal(t, app, allowed(resp)["Allow-Origin"])

	resp, _ = e.raw(put, "/shared/k", strings.NewReader("x"), "Origin", "https://other.test")
	require.Equal(t, http.StatusOK, resp.StatusCode)
	require.Empty(t, allowed(resp))

	resp, _ = e.raw(get, "/shared/missing", nil, "Origin", app)
	require.Equal(t, http.StatusNotFound, resp.StatusCode)
	require.Equal(t, app, allowed(resp)["Allow-Origin"])

	resp, _ = e.send(e.rawRequest(get, "/shared/k", nil, "Origin", app))
	require.Equal(t, http.StatusForbidden, resp.StatusCode)
	require.Equal(t, app, allowed(resp)["Allow-Origin"])

	resp, _ = e.raw(get, "/shared/k", nil)
	require.Empty(t, allowed(resp))
}
