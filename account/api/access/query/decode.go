package query

import (
	"encoding"
	"encoding/base64"
	"errors"
	"math"
	"net/http"
	"reflect"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/account/api/access"
)

const (
	// maxNodes bounds the tree of a form: a thousand metrics of ten dimensions fit.
	maxNodes = 50_000
	// maxDepth and maxName bound the parts and the bytes of a parameter's name.
	maxDepth = 16
	maxName  = 256
)

// node is a part of the tree that the dotted names of a form make. A nil node is an absent one.
type node struct {
	name     string // in full
	value    string
	given    bool
	children map[string]*node
}

func (n *node) child(name string) *node {
	if n == nil {
		return nil
	}
	return n.children[name]
}

func (n *node) text() string {
	if n == nil {
		return ""
	}
	return n.value
}

func malformed(format string, args ...any) error {
	return access.Errorf(http.StatusBadRequest, "MalformedInput", format, args...)
}

// standard is the dialect of an [API]. Its errors quote no value.
var standard = Dialect{
	Accept: func(p *Params, next Param) (bool, error) {
		switch {
		case p.nodes > maxNodes:
			return false, errTooMany
		case next.Name == "":
			return false, nil
		case len(next.Name) > maxName || strings.Count(next.Name, ".") >= maxDepth:
			return false, malformed("The name of a parameter is too long.")
		case !utf8.ValidString(next.Value):
			return false, malformed("The parameter %q is not UTF-8.", next.Name)
		case next.Repeated:
			return false, malformed("The parameter %q is specified more than once.", next.Name)
		}
		return true, nil
	},
	Malformed: func(error) error { return malformed("The form is not correctly percent-encoded.") },
}

var errTooMany = malformed("The request has too many parameters.")

// parse returns the root of a request's parameters.
func parse(r *access.Request) (*node, error) {
	p, err := Parse(r, standard)
	if err != nil {
		return nil, err
	}
	if p.nodes > maxNodes {
		return nil, errTooMany
	}
	return &p.root, nil
}

// decode sets v to what the node holds.
func (n *node) decode(v reflect.Value) error {
	if n == nil {
		return nil
	}
	if v.Kind() == reflect.Pointer {
		v.Set(reflect.New(v.Type().Elem()))
		v = v.Elem()
	}
	_, isText := v.Addr().Interface().(encoding.TextUnmarshaler)
	kind := v.Kind()
	if isText || isBytes(v) || kind != reflect.Struct && kind != reflect.Slice && kind != reflect.Map {
		if !n.given || setScalar(v, n.value) != nil {
			return malformed("The value of the parameter %q has the wrong type.", n.name)
		}
		return nil
	}
	switch {
	case n.value != "":
		return malformed("The parameter %q is a structure, list or map and cannot have a value of its own.", n.name)
	case kind == reflect.Slice:
		return n.decodeList(v)
	case kind == reflect.Map:
		return n.decodeMap(v)
	}
	for f, member := range fields(v) {
		if err := n.child(f.name).decode(member); err != nil {
			return err
		}
	}
	return nil
}

// numbered returns the nodes word.1, word.2 and so on. Anything else is refused, not skipped:
// what a list loses may be a restriction.
func (n *node) numbered(word string) ([]*node, error) {
	if len(n.children) == 0 {
		return nil, nil
	}
	list := n.child(word)
	ok := list != nil && len(n.children) == 1 && list.value == ""
	var all []*node
	for i := 0; ok && i < len(list.children); i++ {
		all = append(all, list.child(strconv.Itoa(i+1)))
		ok = all[i] != nil
	}
	if !ok {
		return nil, malformed("The members of %q must be named %s.1, %[2]s.2 and so on.", n.name, word)
	}
	return all, nil
}

func (n *node) decodeList(v reflect.Value) error {
	members, err := n.numbered("member")
	v.Set(reflect.MakeSlice(v.Type(), len(members), len(members)))
	for i := 0; i < len(members) && err == nil; i++ {
		err = members[i].decode(v.Index(i))
	}
	return err
}

func (n *node) decodeMap(v reflect.Value) error {
	entries, err := n.numbered("entry")
	v.Set(reflect.MakeMap(v.Type()))
	for i := 0; i < len(entries) && err == nil; i++ {
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		if err = entries[i].child("key").decode(key); err == nil {
			err = entries[i].child("value").decode(value)
		}
		v.SetMapIndex(key, value)
	}
	return err
}

func setScalar(v reflect.Value, s string) error {
	if text, ok := v.Addr().Interface().(encoding.TextUnmarshaler); ok {
		return text.UnmarshalText([]byte(s))
	}
	switch {
	case v.Kind() == reflect.String:
		v.SetString(s)
		return nil
	case v.Kind() == reflect.Bool:
		b, err := strconv.ParseBool(s)
		v.SetBool(b)
		return err
	case v.CanInt():
		n, err := strconv.ParseInt(s, 10, v.Type().Bits())
		v.SetInt(n)
		return err
	case v.CanUint():
		n, err := strconv.ParseUint(s, 10, v.Type().Bits())
		v.SetUint(n)
		return err
	case v.CanFloat():
		f, err := strconv.ParseFloat(s, v.Type().Bits())
		if math.IsNaN(f) || math.IsInf(f, 0) {
			return strconv.ErrRange
		}
		v.SetFloat(f)
		return err
	case isBytes(v):
		b, err := base64.StdEncoding.DecodeString(s)
		v.SetBytes(b)
		return err
	}
	return errors.ErrUnsupported
}
