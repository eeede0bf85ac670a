package policy

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"
)

// maxDepth is that of a condition's values: policy, statements, statement, operators, keys, values.
const maxDepth = 6

// object is a JSON object in the order of its text. Unlike encoding/json's structs and
// maps it tells names apart by case and has no name twice.
type object []member

// member is a name with an object, []any, string, json.Number, bool or nil.
type member struct {
	name  string
	value any
}

func (o object) get(name string) (value any, ok bool) {
	if i := slices.IndexFunc(o, func(m member) bool { return m.name == name }); i >= 0 {
		return o[i].value, true
	}
	return nil, false
}

// only refuses members of other names.
func (o object) only(names ...string) error {
	for _, m := range o {
		if !slices.Contains(names, m.name) {
			return fmt.Errorf("unknown element %.80q", m.name)
		}
	}
	return nil
}

func decode(doc []byte) (object, error) {
	if !utf8.Valid(doc) {
		return nil, errors.New("the policy is not in UTF-8")
	}
	d := json.NewDecoder(bytes.NewReader(doc))
	d.UseNumber()
	v, err := decodeValue(d, maxDepth)
	if err != nil {
		return nil, fmt.Errorf("the policy is not valid JSON at byte %d: %w", d.InputOffset(), err)
	}
	o, ok := v.(object)
	if _, err := d.Token(); !ok || err != io.EOF {
		return nil, errors.New("a policy must be one JSON object")
	}
	return o, nil
}

func decodeValue(d *json.Decoder, depth int) (any, error) {
	t, err := d.Token()
	open, nested := t.(json.Delim)
	switch {
	case err != nil || !nested:
		return t, err
	case depth == 0:
		return nil, errors.New("it is nested too deeply")
	}
	var list []any
	for d.More() {
		v, err := decodeValue(d, depth-1)
		if err != nil {
			return nil, err
		}
		list = append(list, v)
	}
	if _, err := d.Token(); err != nil || open == '[' {
		return list, err
	}
	return pairUp(list)
}

// pairUp makes an object of its names and values.
func pairUp(list []any) (object, error) {
	o, seen := make(object, 0, len(list)/2), map[string]bool{}
	for pair := range slices.Chunk(list, 2) {
		name := pair[0].(string) // the decoder has checked the syntax
		if seen[name] {
			return nil, fmt.Errorf("%.80q appears more than once", name)
		}
		seen[name] = true
		o = append(o, member{name, pair[1]})
	}
	return o, nil
}

// oneOrMany returns the elements of a list, or else v as the only one.
func oneOrMany(v any) []any {
	if list, ok := v.([]any); ok {
		return list
	}
	return []any{v}
}

// texts returns one string or a list of at least one. With scalars, numbers and booleans
// count as their text.
func texts(name string, v any, scalars bool) ([]string, error) {
	var all []string
	for _, v := range oneOrMany(v) {
		switch v.(type) {
		case json.Number, bool:
			if scalars {
				v = fmt.Sprint(v)
			}
		}
		s, ok := v.(string)
		if !ok {
			return nil, fmt.Errorf("%.80q must be a string or a list of strings", name)
		}
		all = append(all, s)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%.80q must not be empty", name)
	}
	return all, nil
}
