package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestResourcesMayBeBucketURLs(t *testing.T) {
	for line, want := range map[string]string{
		"audit --resource s3://demo":                            `=arn:aws:s3:::demo(&|$)`,
		"audit --resource demo":                                 `=demo(&|$)`,
		"iam analyze s3://demo/":                                `=arn:aws:s3:::demo(&|$)`,
		"iam explain --as anonymous s3:ListBucket s3://demo/":   `"arn:aws:s3:::demo"`,
		"iam explain --as anonymous s3:GetObject s3://demo/a/":  `"arn:aws:s3:::demo/a/"`,
		"iam explain --as anonymous s3:GetObject arn:aws:s3:::": `"arn:aws:s3:::"`,
		"offsite restore bucket s3://demo/ s3://copy/":          `"demo".*"copy"`,
	} {
		requests := make(chan string, 10)
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			query, _ := url.QueryUnescape(r.URL.RawQuery)
			body, _ := io.ReadAll(r.Body)
			requests <- query + string(body)
			w.WriteHeader(http.StatusForbidden)
		}))
		Main(append(strings.Fields(line), "--admin", api.URL), nil, io.Discard, io.Discard)
		api.Close()
		close(requests)
		assert.Regexp(t, want, <-requests, line)
	}
}

func TestOmissionsMayNameBucketURLs(t *testing.T) {
	for arg, want := range map[string]string{
		"notification:s3://photos/": "notification:photos",
		"notification:photos":       "notification:photos",
		"notification":              "notification",
	} {
		assert.Equal(t, want, omissionArg(arg))
	}
}
