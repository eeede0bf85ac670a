package s3api

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"
)

const siteHost = "site.s3-website.s3.test"

// configure sets a document of a bucket, and requires that it is taken.
func (e *env) configure(target, doc string) {
	e.t.Helper()
	resp, body := e.raw(put, target, strings.NewReader(doc))
	require.Less(e.t, resp.StatusCode, 300, body)
}

// newSite returns a gateway with the bucket "site", of which anybody may read all but private/.
// Every object has its key as its body.
func newSite(t *testing.T, keys ...string) *env {
	e := newEnv(t, func(c *Config) { c.ClassicBuckets = true })
	b := e.bucket("site")
	for _, key := range keys {
		e.put(b, key, []byte(key))
	}
	e.configure("/site?policy", `{"Statement":[
		{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","NotResource":"arn:aws:s3:::site/private/*"}]}`)
	return e
}

func (e *env) website(elements string) {
	e.t.Helper()
	e.configure("/site?website", "<WebsiteConfiguration>"+elements+"</WebsiteConfiguration>")
}

const indexDocument = "<IndexDocument><Suffix>index.html</Suffix></IndexDocument>"

// browse asks the website, and follows no redirect. It returns the status with the location of
// a redirect, or else with the body.
func (e *env) browse(method, target string, headers ...string) (*http.Response, string) {
	req := e.rawRequest(method, target, nil, headers...)
	req.Host = siteHost
	resp, err := e.server.Client().Transport.RoundTrip(req)
	require.NoError(e.t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(e.t, err)
	return resp, resp.Status[:4] + resp.Header.Get("Location") + string(body)
}

func (e *env) requirePages(want map[string]string) {
	e.t.Helper()
	for target, answer := range want {
		_, got := e.browse(get, target)
		require.Equal(e.t, answer, got, target)
	}
}

// WB-1.
func TestWebsiteConfiguration(t *testing.T) {
	e := newEnv(t)
	b := e.bucket("site")
	want := types.WebsiteConfiguration{
		IndexDocument: &types.IndexDocument{Suffix: aws.String("index.html")}, ErrorDocument: &types.ErrorDocument{Key: aws.String("404.html")},
		RoutingRules: []types.RoutingRule{{
			Condition: &types.Condition{KeyPrefixEquals: aws.String("a/"), HttpErrorCodeReturnedEquals: aws.String("404")},
			Redirect:  &types.Redirect{Protocol: "https", HostName: aws.String("h"), ReplaceKeyPrefixWith: aws.String(""), HttpRedirectCode: aws.String("302")},
		}},
	}
	_, err := e.alice().PutBucketWebsite(t.Context(), &s3.PutBucketWebsiteInput{Bucket: &b, WebsiteConfiguration: &want})
	require.NoError(t, err)

	rule := func(s string) string {
		return indexDocument + "<RoutingRules><RoutingRule>" + s + "</RoutingRule></RoutingRules>"
	}
	const somewhere = "<Redirect><HostName>h</HostName></Redirect>"
	for elements, code := range map[string]string{
		"": "InvalidArgument",
		"<IndexDocument><Suffix>a/b</Suffix></IndexDocument>":                                     "InvalidArgument",
		indexDocument + "<ErrorDocument/>":                                                        "InvalidArgument",
		indexDocument + "<RedirectAllRequestsTo><HostName>h</HostName></RedirectAllRequestsTo>":   "InvalidArgument",
		"<RedirectAllRequestsTo><HostName>h&#10;Set-Cookie: a</HostName></RedirectAllRequestsTo>": "InvalidRequest",
		rule(""):                         "InvalidRequest",
		rule("<Condition/>" + somewhere): "InvalidRequest",
		rule("<Condition><HttpErrorCodeReturnedEquals>200</HttpErrorCodeReturnedEquals></Condition>" + somewhere): "InvalidRequest",
		rule("<Redirect><Protocol>javascript</Protocol></Redirect>"):                                              "InvalidRequest",
		rule("<Redirect><HttpRedirectCode>200</HttpRedirectCode></Redirect>"):                                     "InvalidRequest",
		rule("<Redirect><ReplaceKeyWith>a</ReplaceKeyWith><ReplaceKeyPrefixWith/></Redirect>"):                    "InvalidRequest",
		rule(somewhere + strings.Repeat("</RoutingRule><RoutingRule>"+somewhere, 50)):                             "InvalidRequest",
	} {
		_, body := e.raw(put, "/site?website", strings.NewReader("<WebsiteConfiguration>"+elements+"</WebsiteConfiguration>"))
		require.Equal(t, code, element(body, "Code"), "%.300s", elements)
	}
	got, err := e.alice().GetBucketWebsite(t.Context(), &s3.GetBucketWebsiteInput{Bucket: &b})
	require.NoError(t, err)
	require.Equal(t, want, types.WebsiteConfiguration{IndexDocument: got.IndexDocument, ErrorDocument: got.ErrorDocument, RoutingRules: got.RoutingRules})

	_, err = e.alice().DeleteBucketWebsite(t.Context(), &s3.DeleteBucketWebsiteInput{Bucket: &b})
	require.NoError(t, err)
	_, page := e.browse(get, "/")
	require.Contains(t, page, "404 <html>")
	require.Contains(t, page, "<li>Code: NoSuchWebsiteConfiguration</li>")
}

// WB-2, WB-3.
func TestWebsitePages(t *testing.T) {
	e := newSite(t, "index.html", "docs/index.html", "a b/index.html", "/evil.test/index.html", "page")
	e.website(indexDocument)
	e.raw(put, "/site/old", nil, "X-Amz-Website-Redirect-Location", "https://example.com/new")
	e.requirePages(map[string]string{
		"/":                                 "200 index.html",
		"/docs/":                            "200 docs/index.html",
		"/docs?x=1":                         "302 /docs/?x=1",
		"/a%20b":                            "302 /a%20b/",
		"//evil.test":                       "302 /%2Fevil.test/",
		"/old":                              "301 https://example.com/new",
		"/page?acl&versionId=1&Signature=x": "200 page",
		"/?list-type=2":                     "200 index.html",
	})
	resp, got := e.browse(get, "/page", "Range", "bytes=1-2")
	require.Equal(t, "206 ag", got)
	_, got = e.browse(get, "/page", "If-None-Match", resp.Header.Get("ETag"))
	require.Equal(t, "304 ", got)
	resp, got = e.browse(head, "/docs/")
	require.Equal(t, "200 ", got)
	require.EqualValues(t, len("docs/index.html"), resp.ContentLength)

	resp, got = e.browse(put, "/%3Cscript%3E")
	require.Equal(t, http.StatusMethodNotAllowed, resp.StatusCode)
	require.Equal(t, "text/html; charset=utf-8", resp.Header.Get("Content-Type"))
	require.Contains(t, got, "<li>Key: &lt;script&gt;</li>")
}

// WB-2: a website shows what anybody may read, to everybody alike.
func TestWebsiteIsAnonymous(t *testing.T) {
	e := newSite(t, "index.html", "private/index.html", "private/error")
	e.raw(put, "/site/private/old", nil, "X-Amz-Website-Redirect-Location", "/secret")
	e.raw(put, "/site/private/shared", strings.NewReader("by its ACL"), "X-Amz-Acl", "public-read")
	e.website(indexDocument + "<ErrorDocument><Key>private/error</Key></ErrorDocument>")
	e.requirePages(map[string]string{"/private/shared": "200 by its ACL"})
	for _, target := range []string{"/private", "/private/", "/private/old", "/missing"} {
		resp, got := e.browse(get, target)
		require.True(t, strings.HasPrefix(got, "403 <html>"), "%s: %s", target, got)
		require.Empty(t, resp.Header.Get("ETag"))
	}
	signed := e.rawRequest(get, "/private/index.html", nil)
	signed.Host = siteHost
	e.sign(signed, e.key, "UNSIGNED-PAYLOAD", time.Now())
	resp, _ := e.send(signed)
	require.Equal(t, http.StatusForbidden, resp.StatusCode, "also to the owner")

	e.configure("/site?publicAccessBlock", "<PublicAccessBlockConfiguration><RestrictPublicBuckets>true</RestrictPublicBuckets></PublicAccessBlockConfiguration>")
	resp, _ = e.browse(get, "/")
	require.Equal(t, http.StatusForbidden, resp.StatusCode)
}

// WB-1: the error document has the status of the error.
func TestWebsiteErrorDocument(t *testing.T) {
	e := newSite(t, "error.html")
	e.website(indexDocument + "<ErrorDocument><Key>error.html</Key></ErrorDocument>")
	e.requirePages(map[string]string{"/missing": "403 error.html"})
	e.configure("/site?policy", `{"Statement":[{"Effect":"Allow","Principal":"*","Action":["s3:GetObject","s3:ListBucket"],
		"Resource":["arn:aws:s3:::site","arn:aws:s3:::site/*"]}]}`)
	_, got := e.browse(get, "/missing", "Range", "bytes=1-2", "If-None-Match", "*")
	require.Equal(t, "404 error.html", got)
}

// WB-1.
func TestWebsiteRedirects(t *testing.T) {
	e := newSite(t, "app/there", "docs/there")
	e.website(indexDocument + `<RoutingRules>
		<RoutingRule><Condition><KeyPrefixEquals>docs/</KeyPrefixEquals></Condition><Redirect><ReplaceKeyPrefixWith>manual/</ReplaceKeyPrefixWith></Redirect></RoutingRule>
		<RoutingRule><Condition><KeyPrefixEquals>d</KeyPrefixEquals></Condition>
			<Redirect><Protocol>https</Protocol><HostName>example.com</HostName><ReplaceKeyWith>gone?from=d</ReplaceKeyWith><HttpRedirectCode>307</HttpRedirectCode></Redirect></RoutingRule>
		<RoutingRule><Condition><KeyPrefixEquals>app/</KeyPrefixEquals><HttpErrorCodeReturnedEquals>403</HttpErrorCodeReturnedEquals></Condition>
			<Redirect><ReplaceKeyPrefixWith>#!/</ReplaceKeyPrefixWith></Redirect></RoutingRule></RoutingRules>`)
	e.requirePages(map[string]string{
		"/docs/there":         "301 http://" + siteHost + "/manual/there",
		"/docs/a%0D%0Ab%3F?q": "301 http://" + siteHost + "/manual/a%0D%0Ab%3F?q",
		"/draft?q=1":          "307 https://example.com/gone?from=d&q=1",
		"/app/there":          "200 app/there",
		"/app/route":          "301 http://" + siteHost + "/#!/route",
	})
	e.website("<RedirectAllRequestsTo><HostName>example.com</HostName></RedirectAllRequestsTo>")
	_, got := e.browse(get, "/app/there?q", "X-Forwarded-Proto", "https")
	require.Equal(t, "301 https://example.com/app/there?q", got)
}
