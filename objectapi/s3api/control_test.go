package s3api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
)

// account returns the number of the account that a key is of.
func (e *env) account(key iam.Key) string {
	who, err := e.iam.Authenticate(e.t.Context(), key.ID)
	require.NoError(e.t, err)
	return who.AccountID()
}

// control sends a request of S3 Control for the account of the key's user, as clients do:
// with the account before the host.
func (e *env) control(key iam.Key, method, path, body string) (*http.Response, string) {
	req := e.rawRequest(method, controlPrefix+path, strings.NewReader(body), accountHeader, e.account(key))
	req.Host = e.account(key) + ".s3.test"
	e.sign(req, key, "UNSIGNED-PAYLOAD", time.Now())
	return e.send(req)
}

func tagResourceRequest(pairs ...string) string {
	doc := `<TagResourceRequest xmlns="` + controlNamespace + `"><Tags>`
	for i := 0; i < len(pairs); i += 2 {
		doc += "<Tag><Key>" + pairs[i] + "</Key><Value>" + pairs[i+1] + "</Value></Tag>"
	}
	return doc + "</Tags></TagResourceRequest>"
}

func TestControlTagsAreTheBucketsTags(t *testing.T) {
	e := newEnv(t)
	path := "tags/arn%3Aaws%3As3%3A%3A%3A" + e.bucket("tagged")
	resp, body := e.control(e.key, get, path, "")
	require.Equal(t, http.StatusOK, resp.StatusCode, body)
	require.Contains(t, body, "<Tags></Tags>")

	for _, doc := range []string{tagResourceRequest("a", "1", "b", "2", "c", "3"), tagResourceRequest("b", "two", "d", "4")} {
		resp, body = e.control(e.key, post, path, doc)
		require.Equal(t, http.StatusNoContent, resp.StatusCode, body)
	}
	resp, body = e.control(e.key, remove, path+"?tagKeys=a&tagKeys=c&tagKeys=never", "")
	require.Equal(t, http.StatusNoContent, resp.StatusCode, body)

	var many []string
	for i := range maxBucketTags - 1 {
		many = append(many, fmt.Sprint("k", i), "v")
	}
	_, body = e.control(e.key, post, path, tagResourceRequest(many...))
	require.Equal(t, "InvalidTag", element(body, "Code"), "with the two that are there, one too many")

	const want = "<Tag><Key>b</Key><Value>two</Value></Tag><Tag><Key>d</Key><Value>4</Value></Tag>"
	_, body = e.control(e.key, get, path, "")
	require.Equal(t, want, element(body, "Tags"))
	_, body = e.raw(get, "/tagged?tagging", nil)
	require.Equal(t, want, element(body, "TagSet"))
}

func TestControlIsForTheCallersAccount(t *testing.T) {
	e := newEnv(t)
	path := "tags/arn%3Aaws%3As3%3A%3A%3A" + e.bucket("tagged")
	bob := e.user("bob")

	resp, body := e.control(bob, get, path, "")
	require.Equal(t, http.StatusForbidden, resp.StatusCode, "another's bucket")
	require.Contains(t, body, "<ErrorResponse><Error><Code>AccessDenied</Code>")
	resp, _ = e.raw(get, controlPrefix+path, nil, accountHeader, e.account(bob))
	require.Equal(t, http.StatusForbidden, resp.StatusCode, "another's account")
	resp, _ = e.send(e.rawRequest(get, controlPrefix+path, nil, accountHeader, e.account(e.key)))
	require.Equal(t, http.StatusForbidden, resp.StatusCode, "unsigned")
	resp, _ = e.raw(get, controlPrefix+path, nil, accountHeader, e.account(e.key))
	require.Equal(t, http.StatusOK, resp.StatusCode, "the bare host")
	resp, _ = e.control(e.key, get, "accesspoint/one", "")
	require.Equal(t, http.StatusNotImplemented, resp.StatusCode)

	e.put(e.bucket("v20180820"), "tags/x", []byte("an object"))
	require.Equal(t, "an object", string(e.get("v20180820", "tags/x")))
}
