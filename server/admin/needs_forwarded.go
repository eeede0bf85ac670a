package admin

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/store"
)

// isImport reports whether a forwarded request imports an object, which S3 accepts only from a root user.
func isImport(r *http.Request) bool { return r.Header.Get(wire.ImportHeader) != "" }

// onForwardedRequest checks the requests that go to S3 as an account's root user, by their method.
// S3 decides the others itself; see [actingIn].
func onForwardedRequest(c *check) error {
	query := c.r.URL.Query()
	owner, err := c.account(query.Get("account"))
	if err != nil || !c.foreign(owner) && !isImport(c.r) {
		return err
	}
	target, err := url.ParseRequestURI(query.Get("target"))
	if err != nil {
		return store.Errorf(store.KindInvalid, "read request", "target: %w", err)
	}
	name, key, _ := strings.Cut(strings.TrimPrefix(target.Path, "/"), "/")
	b := &bucket.Bucket{Name: name, Owner: owner}
	if !c.foreign(owner) { // to another account's policy the caller is its root user
		found, err := c.bucket(name)
		if err == nil {
			b = found
		} else if !store.Is(err, store.KindNotFound) { // which S3 reports in its own format
			return err
		}
	}
	action := forwardedAction(query.Get("method"), key, target.RawQuery != "")
	return c.askS3(authz.Question{Bucket: b, Action: action, Key: key, Version: target.Query().Get("versionId")})
}

func forwardedAction(method, key string, subresource bool) string {
	reads := method == http.MethodGet || method == http.MethodHead
	switch {
	case key != "" && reads:
		return authz.GetObject
	case key != "" && method == http.MethodDelete:
		return authz.DeleteObject
	case key != "":
		return authz.PutObject
	case reads:
		return authz.ListBucket
	case subresource: // a setting, of which the policy gives the most
		return "s3:PutBucketPolicy"
	case method == http.MethodDelete:
		return "s3:DeleteBucket"
	}
	return "s3:CreateBucket"
}
