package console

import (
	"errors"
	"fmt"
	"regexp"

	"github.com/cairn-storage/cairn/account/iam/analyzer"
)

// failedCall is an error with what the console knows about the request that caused it.
type failedCall struct {
	error
	action, resource string   // for a denial that does not name them
	keys             []string // condition keys, as NAME=VALUE
}

func (c failedCall) Unwrap() error { return c.error }

// withKeys adds the condition keys of a request to its error. Empty ones are skipped.
func withKeys(err error, keys ...string) error {
	if err == nil {
		return nil
	}
	return failedCall{error: err, keys: keys}
}

// readFailure adds the request to the error of GetObject. S3 gives no reason for a denial that
// depends on the object, or to another account.
func (o object) readFailure(err error) error {
	call := failedCall{error: err, action: "s3:GetObject", resource: "arn:aws:s3:::" + o.bucket + "/" + o.key}
	if o.version != "" {
		call.action = "s3:GetObjectVersion"
		call.keys = []string{"s3:VersionId=" + o.version}
	}
	return call
}

// listingKeys returns the condition keys of a listing.
func listingKeys(prefix, delimiter string, limit int32) []string {
	return []string{"s3:prefix=" + prefix, when(delimiter != "", "s3:delimiter="+delimiter), fmt.Sprint("s3:max-keys=", limit)}
}

var denial = regexp.MustCompile(`(?s)to perform: (\S+) on resource: "?(.+?)"?(?: with an explicit deny in | because no |\.?$)`)

// decidedWith matches how the admin API names a condition key that an explanation needs.
var decidedWith = regexp.MustCompile(`\(decided with ((?:` + analyzer.KeyEvery + `|` + analyzer.KeyOpener + `)=[\w:]+)`)

// denialURL returns the page that explains a denial, or "" for any other error.
func (v *visit) denialURL(err error) string {
	call, _ := errors.AsType[failedCall](err)
	_, message := describe(err)
	m := denial.FindStringSubmatch(message)
	switch {
	case m != nil:
		call.action = m[1]
		call.resource = m[2]
	case call.action == "" || !hasCode(err, "AccessDenied"):
		return ""
	}
	for _, key := range decidedWith.FindAllStringSubmatch(message, -1) {
		call.keys = append(call.keys, key[1])
	}
	pairs := []string{"as", v.who.ARN(), "action", call.action, "resource", call.resource, "denied", "on"}
	n := 0
	for _, key := range call.keys {
		if key != "" {
			n++
			pairs = append(pairs, keyField(n), key)
		}
	}
	return href("/explain", pairs...)
}

// keyField returns the name of the field for the nth condition key, from 1.
func keyField(n int) string { return fmt.Sprint("key", n) }
