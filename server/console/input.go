package console

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/internal/units"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// input reads the values of a form. A value that cannot be read counts as zero, and the first such
// one is the form's problem.
type input struct {
	fields  []ui.Field
	problem string
}

func (in *input) field(name string) ui.Field {
	if i := slices.IndexFunc(in.fields, func(f ui.Field) bool { return f.Name == name }); i >= 0 {
		return in.fields[i]
	}
	return ui.Field{}
}

// set changes a value for the form's next submission.
func (in *input) set(name, value string) {
	in.fields[slices.IndexFunc(in.fields, func(f ui.Field) bool { return f.Name == name })].Value = value
}

// digest identifies the values of all fields but one.
func (in *input) digest(except string) string {
	sum := sha256.New()
	for _, f := range in.fields {
		fmt.Fprintf(sum, "%q", when(f.Name != except, f.Value))
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil))
}

func (in *input) reject(name, format string, args ...any) {
	in.problem = cmp.Or(in.problem, in.field(name).Label+": "+strings.TrimSuffix(fmt.Sprintf(format, args...), ".")+".")
}

// check returns the form's problem, including those that are no news while it is being filled in.
func (in *input) check() error {
	for _, f := range in.fields {
		if f.Required && strings.TrimSpace(f.Value) == "" {
			in.reject(f.Name, "this is required")
		}
		if f.Kind == ui.Choice && !slices.ContainsFunc(f.Options, func(o ui.Option) bool { return o.Value == f.Value }) {
			in.reject(f.Name, "choose one from the list")
		}
	}
	if in.problem != "" {
		return invalid("%s", in.problem)
	}
	return nil
}

// exact returns a value in which spaces matter, such as a key.
func (in *input) exact(name string) string { return in.field(name).Value }

func (in *input) text(name string) string {
	return strings.TrimSpace(strings.ReplaceAll(strings.TrimPrefix(in.exact(name), "\ufeff"), "\r\n", "\n"))
}

// required is text, with a placeholder for the command line while the field is empty.
func (in *input) required(name string) string { return cmp.Or(in.text(name), strings.ToUpper(name)) }

func (in *input) on(name string) bool { return in.exact(name) != "" }

func (in *input) parsed(name string, parse func(string) (int64, error)) int64 {
	if in.text(name) == "" {
		return 0
	}
	n, err := parse(in.text(name))
	if err != nil {
		in.reject(name, "%v", err)
	}
	return n
}

func (in *input) size(name string) int64  { return in.parsed(name, units.ParseSize) }
func (in *input) count(name string) int64 { return in.parsed(name, units.ParseCount) }

// small is a count that fits 31 bits.
func (in *input) small(name string) int32 {
	n := in.count(name)
	if n > math.MaxInt32 {
		in.reject(name, "this is too large")
		return 0
	}
	return int32(n)
}

// gib returns a size in whole GiB. A bare number is GiB.
func (in *input) gib(name string) uint32 {
	n := in.parsed(name, func(s string) (int64, error) {
		if _, err := strconv.ParseFloat(s, 64); err == nil {
			s += "GiB"
		}
		return units.ParseSize(s)
	})
	if in.text(name) != "" && (n <= 0 || n%(1<<30) != 0 || n>>30 > math.MaxInt32) {
		in.reject(name, "use whole GiB, such as 100 GiB or 2 TiB")
		return 0
	}
	return uint32(n >> 30)
}

// moment returns a date or time in UTC, or one that lies a duration after now.
func (in *input) moment(name string, now time.Time) time.Time {
	text := in.text(name)
	if d, err := units.ParseDuration(text); err == nil || text == "" {
		return now.Add(d).UTC().Truncate(time.Second)
	}
	for _, layout := range []string{time.DateOnly, time.RFC3339, time.DateTime, "2006-01-02 15:04"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UTC()
		}
	}
	in.reject(name, "use a date such as 2030-12-31, or a time from now such as 90d")
	return now
}

// policy returns a policy document, checked as the APIs check it.
func (in *input) policy(name string, kind policy.Kind) string {
	document := in.text(name)
	if document != "" {
		if _, err := policy.ParseNew(kind, []byte(document)); err != nil {
			in.reject(name, "%v", err)
		}
	}
	return document
}

func line(name, label, help string) ui.Field { return ui.Field{Name: name, Label: label, Help: help} }

func needed(name, label, help string) ui.Field {
	return ui.Field{Name: name, Label: label, Help: help, Required: true}
}

func choice(name, label, help string, options ...ui.Option) ui.Field {
	f := ui.Field{Name: name, Label: label, Help: help, Kind: ui.Choice, Options: options}
	if len(options) > 0 {
		f.Value = options[0].Value
	}
	return f
}

func option(value, label string) ui.Option { return ui.Option{Value: value, Label: label} }

func toggle(name, label, help string, on bool) ui.Field {
	return ui.Field{Name: name, Label: label, Help: help, Kind: ui.Switch, Value: when(on, "on")}
}

func document(name, label, help, value string) ui.Field {
	return ui.Field{Name: name, Label: label, Help: help, Kind: ui.Document, Value: value}
}

// filled gives a field its first value, and a line its suggestions.
func filled(f ui.Field, value string, suggestions ...string) ui.Field {
	f.Value, f.Options = value, append(f.Options, ui.Options(suggestions...)...)
	return f
}

// when returns the value if the condition holds, and otherwise its type's zero.
func when[T any](condition bool, value T) (zero T) {
	if condition {
		return value
	}
	return zero
}
