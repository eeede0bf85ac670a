package jsonrpc

import (
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"strings"
	"time"
)

// Marshal returns a structure as the protocol writes it; nil is an empty object.
func Marshal(v any) ([]byte, error) {
	if v == nil {
		return []byte("{}"), nil
	}
	return json.Marshal(plain(reflect.ValueOf(v)))
}

// plain returns what encoding/json writes as the protocol wants v written.
func plain(v reflect.Value) any {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		if v = v.Elem(); !v.IsValid() {
			return nil
		}
	}
	switch x := v.Interface().(type) {
	case time.Time:
		return float64(x.UnixMilli()) / 1000
	case []byte, encoding.TextMarshaler:
		return x
	}
	switch v.Kind() {
	case reflect.Slice:
		list := make([]any, v.Len())
		for i := range list {
			list[i] = plain(v.Index(i))
		}
		return list
	case reflect.Map:
		object := make(map[string]any, v.Len())
		for key, member := range v.Seq2() {
			object[key.String()] = plain(member)
		}
		return object
	case reflect.Struct:
		object := map[string]any{}
		for name, f := range fields(v) {
			if !f.leftOut() {
				object[name] = plain(f.Value)
			}
		}
		return object
	}
	return v.Interface()
}

// field is a field of a structure, with what its tag says.
type field struct {
	reflect.Value
	omitEmpty bool
	// closed is set by the tag members:"known". Such a field is a restriction, so an unknown member
	// anywhere in it is rejected, not skipped.
	closed bool
}

// fields returns the fields of a structure by their names on the wire, with those of embedded
// structures among them.
func fields(v reflect.Value) map[string]field {
	all := map[string]field{}
	for _, f := range reflect.VisibleFields(v.Type()) {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if member, err := v.FieldByIndexErr(f.Index); err == nil && f.IsExported() && !f.Anonymous && name != "-" {
			all[cmp.Or(name, f.Name)] = field{member, strings.Contains(options, "omit"), f.Tag.Get("members") == "known"}
		}
	}
	return all
}

func (f field) leftOut() bool {
	switch f.Kind() {
	case reflect.Pointer, reflect.Interface, reflect.String:
		return f.IsZero()
	case reflect.Map:
		return f.IsNil() || f.omitEmpty && f.Len() == 0
	case reflect.Slice:
		return f.Len() == 0 && (f.omitEmpty || f.Type().Elem().Kind() == reflect.Uint8)
	}
	t, isTime := f.Interface().(time.Time)
	return isTime && t.IsZero() || f.omitEmpty && f.IsZero()
}
