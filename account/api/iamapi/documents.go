package iamapi

import (
	"bytes"
	"encoding/json"
	"net/url"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
)

var validSid = regexp.MustCompile(`^[0-9A-Za-z]*$`)

// compact returns a document as it is stored and measured: without white space between its tokens.
// Every node keeps all of them in memory, so the limits must bound what is kept.
func compact(document string) (string, error) {
	var b bytes.Buffer
	if err := json.Compact(&b, []byte(document)); err != nil {
		return "", malformed("The policy is not JSON: %v.", err)
	}
	return b.String(), nil
}

func size(document string) int { return utf8.RuneCountInString(document) }

// identityDocument checks the document of a managed or inline policy and returns it to be stored.
func identityDocument(document string, limit int) (string, error) {
	document, err := compact(document)
	if err != nil {
		return "", err
	}
	if size(document) > limit {
		return "", overQuota("PolicySize", limit)
	}
	p, err := policy.ParseNew(policy.OfIdentity, []byte(document))
	if err != nil {
		return "", malformed("%v", err)
	}
	seen := map[string]bool{}
	for _, o := range p.Outlines() {
		if seen[o.Sid] || !validSid.MatchString(o.Sid) {
			return "", malformed("Statement IDs (SID) must be alpha-numeric, and unique in a policy: %.80q.", o.Sid)
		}
		seen[o.Sid] = o.Sid != ""
	}
	return document, nil
}

// trustDocument checks a role's trust policy and binds the principals that it names.
func (c *call) trustDocument(document string) (*iam.ResourcePolicy, error) {
	document, err := compact(document)
	if err != nil {
		return nil, err
	}
	if size(document) > maxTrustSize {
		return nil, overQuota("ACLSizePerRole", maxTrustSize)
	}
	return c.api.iam.NewResourcePolicy(c.Context(), policy.OfTrust, document)
}

// escape encodes a document for an answer, by RFC 3986, as IAM does.
func escape(document string) string { return strings.ReplaceAll(url.QueryEscape(document), "+", "%20") }
