package signedurl

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"net/netip"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

// statement is all that a policy says.
// Source: https://docs.aws.amazon.com/AmazonCloudFront/latest/DeveloperGuide/private-content-creating-signed-url-custom-policy.html
type statement struct {
	Resource  *string // nil: every URL
	Condition condition
}

type condition struct {
	Before  *moment `json:"DateLessThan"`
	After   *moment `json:"DateGreaterThan"`
	Network *struct {
		Source netip.Prefix `json:"AWS:SourceIp"`
	} `json:"IpAddress"`
}

type moment struct {
	Seconds *int64 `json:"AWS:EpochTime"`
}

// parsePolicy refuses a condition that it does not know or that is there twice: to skip it would be to
// allow more than was signed.
func parsePolicy(doc []byte) (statement, error) {
	var p struct{ Statement []statement }
	d := json.NewDecoder(bytes.NewReader(doc))
	d.DisallowUnknownFields()
	if jsontext.Value(doc).IsValid() && d.Decode(&p) == nil && len(p.Statement) == 1 {
		s := p.Statement[0]
		if c := s.Condition; c.Before != nil && c.Before.Seconds != nil && (c.After == nil || c.After.Seconds != nil) {
			return s, nil
		}
	}
	return statement{}, denied("The Policy must be one statement with a DateLessThan, and at most a Resource, a DateGreaterThan and an IpAddress besides.")
}

func (s statement) check(r resource, from netip.Addr, now time.Time) error {
	switch c := s.Condition; {
	case now.Unix() >= *c.Before.Seconds:
		return denied("Request has expired")
	case c.After != nil && now.Unix() < *c.After.Seconds:
		return denied("Request is not valid yet")
	case c.Network != nil && !c.Network.Source.Contains(from.Unmap()):
		return denied("The policy is for another network.")
	case s.Resource != nil && !covers(*s.Resource, r):
		return denied("The policy is for another URL.")
	}
	return nil
}

// covers matches scheme, host, path and query each by itself, so that no wildcard reaches into
// a part that the client may fill as he likes. A host or path that ends the pattern with "*"
// covers whatever follows.
func covers(pattern string, r resource) bool {
	scheme, rest, ok := strings.Cut(pattern, "://")
	if !ok {
		if !strings.HasPrefix(pattern, "*") {
			return false
		}
		scheme, rest = "*", pattern
	}
	host, path := rest, "/"
	if i := strings.IndexByte(rest, '/'); i >= 0 {
		host, path = rest[:i], rest[i:]
	} else if strings.HasSuffix(host, "*") {
		path = "*"
	}
	if !policy.Match(scheme, r.scheme) || !policy.Match(strings.ToLower(host), strings.ToLower(r.host)) {
		return false
	}
	with := func(separator string) bool {
		path, query, ok := strings.Cut(path, separator)
		return ok && policy.Match(path, r.path) && policy.Match(query, r.query)
	}
	if strings.Contains(path, `\?`) {
		return with(`\?`)
	}
	// Signers are told to write the "?" before a query as `\?`, but most hand over the URL as it is.
	return with("?") || policy.Match(path, r.path) && (r.query == "" || strings.HasSuffix(path, "*"))
}
