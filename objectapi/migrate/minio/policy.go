package minio

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/objectapi/authz"
)

type document struct {
	Version   string
	ID        string `json:",omitempty"`
	Statement list[statement]
}

// readStatements leaves out an Allow that it cannot read. A Deny that it cannot read is an error,
// since the Allows would grant more without it.
func readStatements(text []byte, note func(string)) (all []statement, err error) {
	var d struct {
		Version, ID string
		Statement   list[json.RawMessage]
	}
	if err := decodeStrictly(text, &d); err != nil {
		return nil, err
	}
	for _, raw := range d.Statement {
		var s statement
		err := decodeStrictly(raw, &s)
		switch {
		case err == nil:
			all = append(all, s)
		case s.Effect == "Allow":
			note("an Allow that cannot be read is left out: " + err.Error())
		default:
			return nil, err
		}
	}
	return all, nil
}

// keepValid appends a statement that passes check. Otherwise an Allow is left out, and a Deny loses its conditions.
func keepValid(kept []statement, s statement, check func([]byte) error, note func(string)) ([]statement, error) {
	err := check(encode([]statement{s}))
	switch {
	case err == nil:
		return append(kept, s), nil
	case s.Effect == "Allow":
		note("an Allow that Cairn rejects is left out: " + err.Error())
		return kept, nil
	}
	s.Condition = nil
	if check(encode([]statement{s})) != nil {
		return nil, err
	}
	note("Cairn rejects the conditions of a Deny, so it applies without them: " + err.Error())
	return append(kept, s), nil
}

// rename makes a statement say about each bucket's new name what it says about the old one.
func (s *statement) rename(buckets map[string]string) {
	for _, resources := range []*list[string]{&s.Resource, &s.NotResource} {
		var renamed list[string]
		for _, resource := range *resources {
			pattern, _ := strings.CutPrefix(resource, authz.ARNPrefix)
			name, _, _ := strings.Cut(pattern, "/")
			if buckets[name] == "" {
				renamed = append(renamed, resource)
			}
			for _, old := range sortedKeys(buckets) {
				if name != old && (!policy.Match(name, old) || policy.Match(name, buckets[old])) {
					continue
				}
				renamed = append(renamed, authz.ARNPrefix+buckets[old]+pattern[len(name):])
				if name == pattern && strings.HasSuffix(name, "*") { // which also matches objects
					renamed = append(renamed, authz.ARNPrefix+buckets[old]+"/*")
				}
			}
		}
		*resources = renamed
	}
}

type statement struct {
	Sid          string `json:",omitempty"`
	Effect       string
	Principal    json.RawMessage                       `json:",omitempty"`
	NotPrincipal json.RawMessage                       `json:",omitempty"`
	Action       list[string]                          `json:",omitempty"`
	NotAction    list[string]                          `json:",omitempty"`
	Resource     list[string]                          `json:",omitempty"`
	NotResource  list[string]                          `json:",omitempty"`
	Condition    map[string]map[string]json.RawMessage `json:",omitempty"`
}

// list is a JSON array, or one element in its place.
type list[T any] []T

// UnmarshalJSON implements [json.Unmarshaler].
func (l *list[T]) UnmarshalJSON(b []byte) error {
	if string(b) == "null" {
		return nil
	}
	if !bytes.HasPrefix(b, []byte("[")) {
		b = slices.Concat([]byte("["), b, []byte("]"))
	}
	return decodeStrictly(b, (*[]T)(l))
}

// decodeStrictly rejects unknown elements, since one that is ignored may have been a restriction.
func decodeStrictly(b []byte, v any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	return d.Decode(v)
}

// encode returns a policy of the statements; nil if there are none.
func encode(statements []statement) []byte {
	if len(statements) == 0 {
		return nil
	}
	b, _ := json.Marshal(document{Version: "2012-10-17", Statement: statements}) // it was read from JSON
	return b
}

// identityPolicy translates the policy of a user, group or service account. The result is nil if
// nothing in it is about S3.
func identityPolicy(text []byte, renamed map[string]string, note func(string)) ([]byte, error) {
	all, err := readStatements(text, note)
	if err != nil {
		return nil, err
	}
	check := func(doc []byte) error {
		_, err := policy.ParseNew(policy.OfIdentity, doc)
		return err
	}
	var kept []statement
	for _, s := range all {
		if !s.translate(note) {
			continue
		}
		s.rename(renamed)
		kept, err = keepValid(kept, s, check, note)
		if err != nil {
			return nil, err
		}
	}
	return encode(kept), nil
}

// Bucket is a bucket whose policy is translated.
type Bucket struct {
	Name, Target string // in the source, and in the cluster
	FromMinIO    bool
}

// BucketPolicy translates a bucket's policy, and reports whether the result grants anything to
// everybody. It is nil if nothing is left. Statements for named principals are left out.
func BucketPolicy(text []byte, b Bucket, note func(string)) (translated []byte, public bool, err error) {
	all, err := readStatements(text, note)
	if err != nil {
		return nil, false, err
	}
	var kept []statement
	for _, s := range all {
		if !s.applyToEverybody(note) {
			continue
		}
		if b.FromMinIO {
			if !s.translate(note) {
				continue
			}
			s.requireAnonymous()
		}
		if b.Target != b.Name {
			s.rename(map[string]string{b.Name: b.Target})
		}
		kept, err = keepValid(kept, s, func(doc []byte) error { return authz.CheckPolicy(doc, b.Target) }, note)
		if err != nil {
			return nil, false, err
		}
	}
	return encode(kept), slices.ContainsFunc(kept, func(s statement) bool { return s.Effect == "Allow" }), nil
}

// applyToEverybody makes the principal "*", and reports whether the statement is kept.
func (s *statement) applyToEverybody(note func(string)) bool {
	var principal struct{ AWS list[string] }
	_ = json.Unmarshal(s.Principal, &principal) // it may also be a string
	switch {
	case s.NotPrincipal != nil && s.Effect == "Deny":
		note("a Deny with NotPrincipal applies to everybody, because its exceptions are users of the source")
	case s.NotPrincipal != nil:
		note("an Allow with NotPrincipal is left out, because it names users of the source")
		return false
	case string(s.Principal) != `"*"` && !slices.Contains(principal.AWS, "*"):
		note(fmt.Sprintf("the statement for %.200s is left out, because that principal is the source's", s.Principal))
		return false
	}
	s.Principal = json.RawMessage(`"*"`)
	s.NotPrincipal = nil
	return true
}

func (s *statement) requireAnonymous() {
	if s.Condition == nil {
		s.Condition = map[string]map[string]json.RawMessage{}
	}
	if s.Condition["StringEquals"] == nil {
		s.Condition["StringEquals"] = map[string]json.RawMessage{}
	}
	s.Condition["StringEquals"]["aws:PrincipalType"] = json.RawMessage(`"Anonymous"`)
}
