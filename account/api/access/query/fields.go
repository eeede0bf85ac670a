package query

import (
	"cmp"
	"iter"
	"reflect"
	"strings"
)

// field is what a structure's tags say of one of its fields.
type field struct {
	name      string
	omitEmpty bool
}

// fields yields the fields of a structure that are on the wire, with those of embedded
// structures in their place.
func fields(v reflect.Value) iter.Seq2[field, reflect.Value] {
	return func(yield func(field, reflect.Value) bool) { walk(v, yield) }
}

func walk(v reflect.Value, yield func(field, reflect.Value) bool) bool {
	for i := range v.NumField() {
		f, more := v.Type().Field(i), true
		name, options, _ := strings.Cut(cmp.Or(f.Tag.Get("query"), f.Tag.Get("json")), ",")
		switch inner := reflect.Indirect(v.Field(i)); {
		case name == "-":
		case f.Anonymous && name == "" && inner.Kind() == reflect.Struct:
			more = walk(inner, yield)
		case f.IsExported():
			more = yield(field{cmp.Or(name, f.Name), strings.Contains(options, "omit")}, v.Field(i))
		}
		if !more {
			return false
		}
	}
	return true
}

func isBytes(v reflect.Value) bool {
	return v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8
}
