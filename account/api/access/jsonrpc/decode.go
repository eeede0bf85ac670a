package jsonrpc

import (
	"bytes"
	"encoding"
	"encoding/json"
	"errors"
	"io"
	"math"
	"net/http"
	"reflect"
	"time"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/account/api/access"
)

const (
	// maxValues bounds what a request decodes to: a thousand metrics of ten dimensions fit.
	maxValues = 50_000
	maxDepth  = 16
	// maxSeconds is the end of the year 9999.
	maxSeconds = 253402300799
)

// decoder reads a document into a structure. Its errors quote no value of the document.
type decoder struct {
	*json.Decoder
	values int  // read so far
	closed bool // the current value is in a closed field
}

func malformed(format string, args ...any) error {
	return access.Errorf(http.StatusBadRequest, "SerializationException", format, args...)
}

var errSyntax = malformed("The body is not one JSON object in UTF-8.")

// decode fills the structure that in points to. An empty body is an empty object.
func decode(body []byte, in any) error {
	if len(body) == 0 {
		return nil
	}
	if !utf8.Valid(body) {
		return errSyntax
	}
	d := decoder{Decoder: json.NewDecoder(bytes.NewReader(body))}
	if err := d.value(reflect.ValueOf(in).Elem(), "the request", 0); err != nil {
		return err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errSyntax
	}
	return nil
}

// value reads the next value into v, which is or is part of the member name.
func (d *decoder) value(v reflect.Value, name string, depth int) error {
	if d.values++; d.values > maxValues || depth > maxDepth {
		return malformed("The request has too many values, or nests them too deeply.")
	}
	t := v.Type()
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if isScalar(t) {
		return d.scalar(v, t, name)
	}
	open, err := d.Token()
	switch {
	case err != nil:
		return errSyntax
	case open == nil:
		return nil
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(t))
		v = v.Elem()
	}
	switch isList := t.Kind() == reflect.Slice; {
	case isList && open == json.Delim('['):
		err = d.list(v, name, depth+1)
	case !isList && open == json.Delim('{'):
		err = d.object(v, name, depth+1)
	default:
		return mistyped(name)
	}
	if err != nil {
		return err
	}
	if _, err := d.Token(); err != nil {
		return errSyntax
	}
	return nil
}

func mistyped(name string) error { return malformed("The value of %s has the wrong type.", name) }

func isScalar(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Slice:
		return t.Elem().Kind() == reflect.Uint8
	case reflect.Struct, reflect.Map:
		return reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
	}
	return true
}

// scalar reads into v, which is a t or points to one.
func (d *decoder) scalar(v reflect.Value, t reflect.Type, name string) error {
	if t != reflect.TypeFor[time.Time]() {
		if d.Decode(v.Addr().Interface()) != nil {
			return mistyped(name)
		}
		return nil
	}
	var seconds *float64
	if d.Decode(&seconds) != nil || seconds != nil && math.Abs(*seconds) > maxSeconds {
		return mistyped(name)
	}
	if seconds != nil {
		if v.Kind() == reflect.Pointer {
			v.Set(reflect.New(t))
		}
		reflect.Indirect(v).Set(reflect.ValueOf(time.UnixMilli(int64(math.Round(*seconds * 1000))).UTC()))
	}
	return nil
}

func (d *decoder) list(v reflect.Value, name string, depth int) error {
	v.Set(reflect.MakeSlice(v.Type(), 0, 0))
	for i := 0; d.More(); i++ {
		v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
		if err := d.value(v.Index(i), name, depth); err != nil {
			return err
		}
	}
	return nil
}

// object reads the members of a structure or a map.
func (d *decoder) object(v reflect.Value, name string, depth int) (err error) {
	var known map[string]field
	if v.Kind() == reflect.Map {
		v.Set(reflect.MakeMap(v.Type()))
	} else {
		known = fields(v)
	}
	for err == nil && d.More() {
		token, _ := d.Token()
		key, ok := token.(string)
		switch f, isKnown := known[key]; {
		case !ok:
			return errSyntax
		case isKnown:
			outer := d.closed
			d.closed = outer || f.closed
			err = d.value(f.Value, key, depth)
			d.closed = outer
		case v.Kind() == reflect.Map:
			member := reflect.New(v.Type().Elem()).Elem()
			err = d.value(member, name, depth)
			v.SetMapIndex(reflect.ValueOf(key).Convert(v.Type().Key()), member)
		case d.closed:
			return malformed("%s has no member %.64q, or Cairn does not support it.", name, key)
		case d.Decode(new(json.RawMessage)) != nil:
			return errSyntax
		}
	}
	return err
}
