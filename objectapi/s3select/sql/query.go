package sql

import (
	"strings"
	"time"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// Query is a statement and the state of its one run.
type Query struct {
	// From is the path behind S3Object[*], which leads from each value of a JSON
	// file to its records.
	From []Step

	all        bool // SELECT *
	names      []string
	columns    []expr
	where      expr  // nil: all records
	left       int64 // results until the limit; negative: no limit
	references []*reference
	aggregates []*aggregate
	uses       map[string]bool // members of a record, folded
	usesAll    bool            // a reference is to the record itself

	env    env
	result value.Object
}

// Parse parses a statement. now is what UTCNOW returns.
func Parse(text string, now time.Time) (*Query, error) {
	if len(text) > maxText {
		return nil, s3err.Errorf(s3err.ExpressionTooLong, "The SQL expression has %d bytes; the maximum is %d.", len(text), maxText)
	}
	q := &Query{left: -1, uses: map[string]bool{}, env: env{now: now}}
	p := &parser{text: text, query: q}
	p.next()
	p.statement()
	if p.err != nil {
		return nil, p.err
	}
	return q, nil
}

// Uses reports whether the query may look at this member of a record.
func (q *Query) Uses(name string) bool { return q.all || q.usesAll || q.uses[fold(name)] }

// fold makes names the same that differ only in case.
func fold(name string) string { return strings.ToLower(strings.ToUpper(name)) }

// Done reports whether the limit is reached, so that no record matters any more.
func (q *Query) Done() bool { return q.left == 0 }

// Record evaluates the query on the next record. It returns the record of the
// result, a *value.Object or *value.Row that is valid until the next call, or nil
// if there is none for this one.
func (q *Query) Record(record value.Value) (value.Value, error) {
	e := &q.env
	e.begin(record)
	if q.Done() || q.where != nil && e.truth(q.where(e)) != true {
		return nil, e.err
	}
	if len(q.aggregates) > 0 {
		for _, a := range q.aggregates {
			a.add(e)
		}
		return nil, e.err
	}
	return q.project()
}

// Finish returns what is due behind the last record: the one result of a query
// with aggregates, else nil.
func (q *Query) Finish() (value.Value, error) {
	if len(q.aggregates) == 0 || q.Done() {
		return nil, nil
	}
	q.env.begin(nil)
	return q.project()
}

func (q *Query) project() (value.Value, error) {
	e := &q.env
	if q.left > 0 {
		q.left--
	}
	if q.all {
		switch e.record.(type) {
		case *value.Object, *value.Row:
			return e.record, nil
		}
		return &value.Object{Names: []string{value.Positional(0)}, Values: []value.Value{e.record}}, nil
	}
	q.result = value.Object{Names: q.names, Values: q.result.Values[:0]}
	for _, column := range q.columns {
		q.result.Values = append(q.result.Values, column(e))
	}
	if e.err != nil {
		return nil, e.err
	}
	return &q.result, nil
}
