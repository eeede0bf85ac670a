package sql

import (
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

const table = "S3Object"

func (p *parser) statement() {
	q := p.query
	p.expect("SELECT")
	p.selectList()
	if !p.accept("FROM") {
		p.expected(s3err.ParseSelectMissingFrom, "FROM")
	}
	alias := p.from()
	if p.accept("WHERE") {
		at, before := p.tok.at, len(q.aggregates)
		if q.where = p.expression(); len(q.aggregates) > before {
			p.failAt(at, s3err.UnsupportedSQLStructure, "An aggregate cannot be part of the condition")
		}
	}
	if p.accept("LIMIT") {
		q.left = p.count()
	}
	if p.accept(";"); p.tok.kind != tokenEnd {
		p.expected(s3err.ParseUnexpectedToken, "the end of the statement")
	}
	for _, r := range q.references {
		p.bind(r, alias)
	}
}

func (p *parser) selectList() {
	q, at := p.query, p.tok.at
	if p.is("FROM") {
		p.expected(s3err.ParseEmptySelect, "what to select")
	}
	for more := true; more; more = p.accept(",") {
		p.column()
	}
	switch {
	case q.all && len(q.columns) > 1:
		p.failAt(at, s3err.ParseAsteriskIsNotAloneInSelectList, "* must be alone in the list")
	case len(q.aggregates) > 0 && p.loose > 0:
		p.failAt(at, s3err.UnsupportedSQLStructure, "Aggregates and plain columns cannot be mixed in the list")
	}
}

// column parses one item of the list. Without an alias, it is named as the path
// that it is ends, or else by its position.
func (p *parser) column() {
	q := p.query
	name := value.Positional(len(q.columns))
	if p.accept("*") {
		q.all, q.columns = true, append(q.columns, nil)
		return
	}
	at, first := p.tok.at, len(q.references)
	q.columns = append(q.columns, p.expression())
	if first < len(q.references) {
		if r := q.references[first]; r.at == at && r.end == p.tok.at {
			switch last := r.steps[len(r.steps)-1]; last.Kind {
			case Member:
				name = last.Name
			case AllMembers:
				q.all, r.whole = true, true
				return
			}
		}
	}
	if alias, ok := p.alias(); ok {
		name = alias
	}
	q.names = append(q.names, name)
}

// from parses what follows FROM and returns the name of a record.
func (p *parser) from() (alias string) {
	if !p.isName() || !strings.EqualFold(p.tok.text, table) {
		p.expected(s3err.InvalidDataSource, table)
	}
	at := p.next().at
	alias = table
	if steps := p.steps(); len(steps) > 0 {
		if steps[0].Kind != AllElements {
			p.failAt(at, s3err.ParseInvalidPathComponent, "A path must begin with %s[*]", table)
		}
		p.query.From, alias = steps[1:], value.Positional(0)
		if last := steps[len(steps)-1]; last.Kind == Member {
			alias = last.Name
		}
	}
	if name, ok := p.alias(); ok {
		alias = name
	}
	if p.is(",") {
		p.fail(s3err.UnsupportedSQLStructure, "Select does not support joins")
	}
	return alias
}

// bind finishes a reference, now that the name of a record is known.
func (p *parser) bind(r *reference, alias string) {
	r.qualified = r.steps[0].Matches(alias)
	if steps := r.inRecord(); len(steps) == 0 {
		p.query.usesAll = true
	} else {
		p.query.uses[fold(steps[0].Name)] = true
	}
	if r.whole && r.qualified && len(r.steps) == 2 {
		return
	}
	for _, s := range r.steps {
		if s.Wildcard() {
			p.failAt(r.at, s3err.ParseInvalidContextForWildcardInSelectList, "Wildcards are allowed only after FROM, not in the path")
		}
	}
}
