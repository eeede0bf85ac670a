package audit

import (
	"cmp"
	"encoding"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
)

const (
	// maxDescription bounds parameters or a result, in bytes of JSON.
	maxDescription = 48 << 10
	// maxDepth bounds their nesting.
	maxDepth = 16
)

// secrets are names, in lower case and without underscores, whose values are never recorded, tagged or not.
var secrets = map[string]bool{
	"secretaccesskey": true, "sessiontoken": true, "webidentitytoken": true, "samlassertion": true, "tokencode": true,
	"authenticationcode1": true, "authenticationcode2": true, "base32stringseed": true, "qrcodepng": true,
	"password": true, "oldpassword": true, "newpassword": true, "privatekey": true, "plaintext": true,
	"granttoken": true, "granttokens": true, "blocktoken": true, "presignedurl": true, "secret": true, "secrets": true,
	"x-amz-security-token": true, "x-amz-signature": true, "signature": true, "securitytoken": true,
	"token": true, "passphrase": true, "secretkey": true,
}

// Describe returns a value as JSON without its secrets (see the package's comment); nil if nothing
// is left. Fields of structs are named as CloudTrail names them, with a small first letter, and
// left out if they are zero. Of a value beyond 48 KiB only the short members are kept, and
// "omitted" says so.
func Describe(v any) json.RawMessage {
	tree := describe(reflect.ValueOf(v), maxDepth)
	if tree == nil {
		return nil
	}
	b, err := json.Marshal(tree)
	if err == nil && len(b) <= maxDescription {
		return b
	}
	short, room := map[string]any{"omitted": true, "originalSize": len(b)}, maxDescription-64
	members, _ := tree.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if m, err := json.Marshal([]any{name, members[name]}); err == nil && len(m) <= min(maxText, room) {
			short[name], room = members[name], room-len(m)
		}
	}
	b, _ = json.Marshal(short) // each member has passed
	return b
}

// describe returns maps, slices and scalars; nil for what is empty or not to be told.
func describe(v reflect.Value, depth int) any {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	if !v.IsValid() || depth == 0 {
		return nil
	}
	if v.Kind() == reflect.Struct && v.CanConvert(reflect.TypeFor[time.Time]()) {
		return v.Convert(reflect.TypeFor[time.Time]()).Interface().(time.Time).UTC().Format(time.RFC3339)
	}
	if m, ok := v.Interface().(encoding.TextMarshaler); ok {
		text, _ := m.MarshalText() // empty if it has none
		return string(text)
	}
	members := map[string]any{}
	switch v.Kind() {
	case reflect.Struct:
		describeFields(members, v, depth)
	case reflect.Map:
		for key, value := range v.Seq2() {
			if key.Kind() == reflect.String {
				add(members, key.String(), value, depth)
			}
		}
	case reflect.Slice, reflect.Array:
		return describeList(v, depth)
	case reflect.Func, reflect.Chan:
	default:
		return v.Interface()
	}
	if len(members) == 0 {
		return nil
	}
	return members
}

func describeList(v reflect.Value, depth int) any {
	if v.Type().Elem().Kind() == reflect.Uint8 || v.Len() == 0 {
		return nil
	}
	list := make([]any, v.Len())
	for i := range list {
		list[i] = describe(v.Index(i), depth-1)
	}
	return list
}

func describeFields(members map[string]any, v reflect.Value, depth int) {
	for i := range v.NumField() {
		f, value := v.Type().Field(i), v.Field(i)
		asJSON, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		asQuery, _, _ := strings.Cut(f.Tag.Get("query"), ",")
		switch name := cmp.Or(asQuery, asJSON, f.Name); {
		case f.Tag.Get("audit") == "-" || name == "-" || value.IsZero():
		case f.Anonymous && reflect.Indirect(value).Kind() == reflect.Struct:
			describeFields(members, reflect.Indirect(value), depth)
		case f.IsExported():
			add(members, lowerFirst(name), value, depth)
		}
	}
}

func add(members map[string]any, name string, v reflect.Value, depth int) {
	if secrets[strings.ToLower(strings.ReplaceAll(name, "_", ""))] {
		return
	}
	if d := describe(v, depth-1); d != nil && d != "" {
		members[name] = d
	}
}

func lowerFirst(s string) string {
	if s == "" || s[0] < 'A' || s[0] > 'Z' {
		return s
	}
	return string(s[0]-'A'+'a') + s[1:]
}
