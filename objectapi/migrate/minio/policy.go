package minio

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

type document struct {
	Version   string
	ID        string `json:",omitempty"`
	Statement list[statement]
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
func identityPolicy(text []byte, note func(string)) ([]byte, error) {
	var d document
	if err := decodeStrictly(text, &d); err != nil {
		return nil, err
	}
	var kept []statement
	for _, s := range d.Statement {
		if s.translate(note) {
			kept = append(kept, s)
		}
	}
	return encode(kept), nil
}

// BucketPolicy translates a bucket's policy, and reports whether the result grants anything to
// everybody. It is nil if nothing is left. Statements for named principals are left out.
func BucketPolicy(text []byte, fromMinIO bool, note func(string)) (translated []byte, public bool, err error) {
	var d document
	if err := decodeStrictly(text, &d); err != nil {
		return nil, false, err
	}
	var kept []statement
	for _, s := range d.Statement {
		var principal struct{ AWS list[string] }
		_ = json.Unmarshal(s.Principal, &principal) // it may also be a string
		switch {
		case s.NotPrincipal != nil:
			return nil, false, errors.New("NotPrincipal names users of the source; write the policy again for Cairn's")
		case string(s.Principal) != `"*"` && !slices.Contains(principal.AWS, "*"):
			note(fmt.Sprintf("the statement for %.200s is left out, because that principal is the source's", s.Principal))
			continue
		}
		s.Principal = json.RawMessage(`"*"`)
		if fromMinIO {
			if !s.translate(note) {
				continue
			}
			s.requireAnonymous()
		}
		kept, public = append(kept, s), public || s.Effect == "Allow"
	}
	return encode(kept), public, nil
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
