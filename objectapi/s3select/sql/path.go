package sql

import (
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// StepKind says where a step of a path leads.
type StepKind uint8

// The kinds of steps.
const (
	Member      StepKind = iota // .name, ."name" or ['name']
	Element                     // [3]
	AllMembers                  // .*
	AllElements                 // [*]
)

// Step is one step of a path.
type Step struct {
	Kind  StepKind
	Name  string
	Exact bool  // the name was quoted, so its case counts
	Index int64 // from 0
}

// Matches reports whether the step leads to a member of this name.
func (s Step) Matches(name string) bool {
	return s.Kind == AllMembers || s.Kind == Member && (s.Name == name || !s.Exact && strings.EqualFold(s.Name, name))
}

// Wildcard reports whether the step may lead to several values.
func (s Step) Wildcard() bool { return s.Kind == AllMembers || s.Kind == AllElements }

func member(t token) Step { return Step{Name: t.text, Exact: t.kind != tokenWord} }

// steps parses the steps that follow a name.
func (p *parser) steps() (steps []Step) {
	for p.is(".", "[") {
		dot := p.next().text == "."
		switch {
		case len(steps) == value.MaxDepth:
			p.fail(s3err.ParseInvalidPathComponent, "The path has more than %d steps", value.MaxDepth)
		case dot && p.accept("*"):
			steps = append(steps, Step{Kind: AllMembers})
		case dot && (p.tok.kind == tokenWord || p.tok.kind == tokenName), !dot && p.tok.kind == tokenString:
			steps = append(steps, member(p.next()))
		case !dot && p.accept("*"):
			steps = append(steps, Step{Kind: AllElements})
		case !dot && p.tok.kind == tokenNumber:
			steps = append(steps, Step{Kind: Element, Index: p.count()})
		default:
			p.expected(s3err.ParseInvalidPathComponent, "a name, an index or *")
		}
		if !dot {
			p.expect("]")
		}
	}
	return steps
}

// reference is a path into the record.
type reference struct {
	steps     []Step
	at, end   int  // where it and the token behind it stand in the text
	qualified bool // the first step names the record itself
	whole     bool // it ends in .* and is a column by itself
	field     int  // of a CSV row, from 1; 0 until the first row is seen
}

func (p *parser) reference(first token) expr {
	r := &reference{at: first.at, steps: append([]Step{member(first)}, p.steps()...)}
	r.end = p.tok.at
	p.query.references = append(p.query.references, r)
	if !p.inAggregate {
		p.loose++
	}
	return r.eval
}

func (r *reference) inRecord() []Step {
	if r.qualified {
		return r.steps[1:]
	}
	return r.steps
}

func (r *reference) eval(e *env) value.Value {
	if row, ok := e.record.(*value.Row); ok {
		return r.inRow(e, row)
	}
	v := e.record
	for _, s := range r.inRecord() {
		v = s.follow(e, v)
	}
	return v
}

func (s Step) follow(e *env, from value.Value) value.Value {
	switch v := from.(type) {
	case *value.Object:
		if i := s.find(e, v.Names); i >= 0 {
			return v.Values[i]
		}
	case value.List:
		if s.Kind == Element && s.Index < int64(len(v)) {
			return v[s.Index]
		}
	}
	return value.Missing{}
}

// find returns the position of the one name that matches, or -1.
func (s Step) find(e *env, names []string) int {
	found := -1
	if !e.spend(len(names) * (1 + len(s.Name)/16)) {
		return found
	}
	for i, name := range names {
		if !s.Matches(name) {
			continue
		}
		if found >= 0 {
			e.fail(s3err.Errorf(s3err.AmbiguousFieldName,
				"The name %.64q matches several fields. Put it in double quotes if they differ in case.", s.Name))
			break
		}
		found = i
	}
	return found
}

// inRow finds the field once: all rows have the same header.
func (r *reference) inRow(e *env, row *value.Row) value.Value {
	steps := r.inRecord()
	if len(steps) == 0 {
		steps = r.steps // a column that is named as the record is
	}
	if r.field == 0 {
		r.field = steps[0].field(e, row.Header)
	}
	if r.field == 0 || r.field > len(row.Fields) || len(steps) > 1 {
		return value.Missing{}
	}
	return row.Fields[r.field-1]
}

// field returns the number of the column that s names, or fails and returns 0.
func (s Step) field(e *env, header []string) int {
	if i := s.find(e, header); i >= 0 {
		return i + 1
	}
	number, positional := strings.CutPrefix(s.Name, "_")
	switch n, err := strconv.Atoi(number); {
	case positional && err == nil && n > 0:
		return n
	case header == nil:
		e.fail(s3err.Errorf(s3err.InvalidColumnIndex,
			"There is no column %.64q. Columns are _1, _2 and so on, unless FileHeaderInfo is USE.", s.Name))
	default:
		e.fail(s3err.Errorf(s3err.MissingHeaders, "The file's header has no column %.64q.", s.Name))
	}
	return 0
}
