package config

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/go-viper/mapstructure/v2"
	"github.com/knadh/koanf/v2"

	"github.com/cairn-storage/cairn/internal/units"
)

// decode lays the values over the defaults. A value that it rejects leaves the default in place.
func decode(k *koanf.Koanf, cfg *Config) (ps Problems) {
	values := k.Raw()
	ps.addUnknown("", values, reflect.TypeFor[Config]())
	ps.addDecodeErrors(k.UnmarshalWithConf("", cfg, koanf.UnmarshalConf{DecoderConfig: &mapstructure.DecoderConfig{
		WeaklyTypedInput: true, DecodeHook: convert,
	}}))
	return ps
}

// addUnknown reports the keys in a section that its type lacks. The decoder's own list leaves out
// the sections that have another mistake.
func (ps *Problems) addUnknown(path string, value any, t reflect.Type) {
	if items, ok := value.([]any); ok && t.Kind() == reflect.Slice {
		for i, item := range items {
			ps.addUnknown(fmt.Sprintf("%s[%d]", path, i), item, t.Elem())
		}
	}
	section, ok := value.(map[string]any)
	if ok && t.Kind() == reflect.Slice { // one item without its dash
		t = t.Elem()
	}
	if !ok || t.Kind() != reflect.Struct {
		return
	}
	fields := map[string]reflect.Type{}
	for f := range t.Fields() {
		if f.IsExported() && f.Tag.Get("koanf") != "-" {
			fields[f.Tag.Get("koanf")] = f.Type
		}
	}
	for _, name := range sortedKeys(section) {
		key := strings.TrimPrefix(path+"."+name, ".")
		if field, known := fields[strings.ToLower(name)]; known {
			ps.addUnknown(key, section[name], field)
			continue
		}
		var siblings []string
		for _, other := range sortedKeys(fields) {
			siblings = append(siblings, strings.TrimSuffix(key, name)+other)
		}
		ps.addf(key, "%s", unknown(key, append(siblings, paths()...)))
	}
}

func (ps *Problems) addDecodeErrors(err error) {
	switch e := err.(type) {
	case nil:
	case interface{ Unwrap() []error }:
		for _, each := range e.Unwrap() {
			ps.addDecodeErrors(each)
		}
	case *mapstructure.DecodeError:
		ps.addf(e.Name(), "%s: %v", e.Name(), e.Unwrap())
	default:
		if inner := errors.Unwrap(err); inner != nil {
			ps.addDecodeErrors(inner)
		} else {
			ps.addf("", "%v", err)
		}
	}
}

// convert turns what people write into the type of a setting.
func convert(from, to reflect.Type, value any) (any, error) {
	if kind := from.Kind(); kind == reflect.Map || kind == reflect.Slice || kind == reflect.Struct {
		return value, nil
	}
	text := fmt.Sprint(value)
	switch {
	case to == reflect.TypeFor[time.Duration]():
		return units.ParseDuration(text)
	case to == reflect.TypeFor[Disk]():
		return map[string]any{"path": text}, nil
	case to.Kind() == reflect.Slice:
		return splitList(text), nil
	case from.Kind() != reflect.String:
	case to.Kind() == reflect.Int64: // sizes are the only ones
		return units.ParseSize(text)
	case to.Kind() == reflect.Bool:
		return parseBool(text)
	}
	return value, nil
}

func splitList(text string) []string {
	items := strings.Split(text, ",")
	for i := range items {
		items[i] = strings.TrimSpace(items[i])
	}
	return slices.DeleteFunc(items, func(item string) bool { return item == "" })
}

func parseBool(text string) (bool, error) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "t", "yes", "y", "on", "1":
		return true, nil
	case "false", "f", "no", "n", "off", "0", "":
		return false, nil
	}
	return false, fmt.Errorf("%.40q is neither true nor false", text)
}
