package config

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/units"
)

// Spelling is the name of a setting in the file, the environment and flags.
type Spelling struct {
	Path string // "s3_tls.cert"
	Env  string // "CAIRN_S3_TLS_CERT"
	Flag string // "s3-tls-cert"
}

func spell(path string) Spelling {
	name := strings.ReplaceAll(path, ".", "_")
	return Spelling{Path: path, Env: "CAIRN_" + strings.ToUpper(name), Flag: strings.ReplaceAll(name, "_", "-")}
}

// Key is one setting. Flag help and docs/reference/config.md are generated from it.
type Key struct {
	Spelling
	Type string // string, bool, int, duration or list
	// Default, Summary and Details are Markdown. Default is a value, a phrase, or "required".
	Default, Summary, Details string
}

// Help returns the meaning and the default as the usage text of a flag.
func (k Key) Help() string {
	text := fmt.Sprintf("%s (default %s)", k.Summary, k.Default)
	if k.Default == required {
		text = k.Summary + " (required)"
	}
	return strings.ReplaceAll(text, "`", "")
}

// Keys returns the settings, in the order of [Config].
func Keys() []Key { return keysOf(reflect.ValueOf(Default()), "") }

// Lookup returns the setting with the given path. It panics if there is none.
func Lookup(path string) Key {
	for _, k := range Keys() {
		if k.Path == path {
			return k
		}
	}
	panic("config: no setting " + path)
}

func keysOf(defaults reflect.Value, prefix string) (out []Key) {
	for f, value := range defaults.Fields() {
		path := prefix + f.Tag.Get("koanf")
		switch {
		case !f.IsExported(), f.Tag.Get("koanf") == "-":
		case f.Type.Kind() == reflect.Struct:
			out = append(out, keysOf(value, path+".")...)
		default:
			out = append(out, newKey(path, value.Interface()))
		}
	}
	return out
}

func newKey(path string, defaultValue any) Key {
	d := descriptions[path]
	k := Key{Spelling: spell(path), Summary: d.summary, Details: d.details, Default: cmp.Or(d.unset, "none")}
	var text string
	switch v := defaultValue.(type) {
	case time.Duration:
		k.Type, text = "duration", units.FormatDuration(v)
	case []string:
		k.Type, text = "list", strings.Join(v, ",")
	case []Disk:
		k.Type, k.Flag = "list", "disk"
	default:
		k.Type, text = fmt.Sprintf("%T", v), fmt.Sprint(v)
	}
	if text != "" {
		k.Default = "`" + text + "`"
	}
	return k
}

// paths are all names that may stand in the file.
func paths() []string {
	var out []string
	for _, k := range Keys() {
		out = append(out, k.Path)
	}
	return out
}

// unknown is the complaint about a name that no setting has, with the nearest
// that one does.
func unknown(name string, known []string) string {
	if current, ok := renamed[name]; ok {
		return fmt.Sprintf("%q is no longer a setting; rename it to %q", name, current)
	}
	best := slices.MinFunc(known, func(a, b string) int { return distance(name, a) - distance(name, b) })
	if distance(name, best) <= 1+len(strings.TrimPrefix(name, "CAIRN_"))/3 {
		return fmt.Sprintf("%q is not a setting; did you mean %q?", name, best)
	}
	return fmt.Sprintf("%q is not a setting", name)
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// distance is the number of letters to insert, delete or replace (Levenshtein).
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		left := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := left
			if a[i] != b[j] {
				cost++
			}
			left = row[j+1]
			row[j+1] = min(cost, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
