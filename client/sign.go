package client

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Credentials are an access key of the root account, or of one of its users or roles.
type Credentials struct {
	AccessKeyID     string
	SecretAccessKey string
	SessionToken    string // of temporary credentials
}

// sign adds a Signature Version 4 for the service "cairn". TLS protects the body.
func (c Credentials) sign(r *http.Request, now time.Time) {
	const payload = "UNSIGNED-PAYLOAD"
	at := now.UTC().Format("20060102T150405Z")
	r.Header.Set("X-Amz-Date", at)
	r.Header.Set("X-Amz-Content-Sha256", payload)
	if c.SessionToken != "" {
		r.Header.Set("X-Amz-Security-Token", c.SessionToken)
	}
	values := map[string][]string{"host": {r.URL.Host}}
	for name, list := range r.Header {
		name = strings.ToLower(name)
		if strings.HasPrefix(name, "x-amz-") {
			for _, v := range list {
				values[name] = append(values[name], strings.Join(strings.FieldsFunc(v, func(c rune) bool { return c == ' ' }), " "))
			}
		}
	}
	sorted, headers := slices.Sorted(maps.Keys(values)), ""
	for _, name := range sorted {
		headers += name + ":" + strings.Join(values[name], ",") + "\n"
	}
	names := strings.Join(sorted, ";")
	r.URL.RawQuery = strings.ReplaceAll(r.URL.RawQuery, "+", "%20")
	path := strings.ReplaceAll(url.QueryEscape(r.URL.EscapedPath()), "%2F", "/")
	canonical := strings.Join([]string{r.Method, path, r.URL.RawQuery, headers, names, payload}, "\n")

	scope := at[:8] + "/us-east-1/cairn/aws4_request"
	key := []byte("AWS4" + c.SecretAccessKey)
	for _, part := range append(strings.Split(scope, "/"), fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", at, scope, sha256.Sum256([]byte(canonical)))) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	r.Header.Set("Authorization", fmt.Sprintf("AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%x", c.AccessKeyID, scope, names, key))
}
