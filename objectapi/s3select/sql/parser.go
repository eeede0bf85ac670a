package sql

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

const (
	maxText  = 256 << 10
	maxDepth = 200
)

var (
	// unsupported are the words that begin the parts of SQL that Select lacks.
	unsupported = strings.Fields("CROSS DISTINCT EXCEPT FULL GROUP HAVING INNER INTERSECT JOIN LEFT OFFSET ORDER RIGHT UNION")
	// reserved are names only in quotes or behind a dot.
	reserved = append(strings.Fields(`AND AS BETWEEN CASE ELSE END ESCAPE FALSE FOR FROM IN IS LIKE LIMIT
		MISSING NOT NULL OR SELECT THEN TRUE WHEN WHERE`), unsupported...)
)

// parser descends recursively, one token ahead. Its first error stays, and from
// then on it sees the end of the text, so that no rule has to check for errors.
type parser struct {
	text  string
	at    int // behind tok
	tok   token
	depth int
	err   error

	query       *Query
	inAggregate bool
	loose       int // references outside aggregates
}

func (p *parser) failAt(at int, code s3err.Code, format string, args ...any) {
	if p.err == nil {
		before := p.text[:at]
		line := 1 + strings.Count(before, "\n")
		column := 1 + utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:])
		p.err = s3err.Errorf(code, "%s at line %d, column %d.", fmt.Sprintf(format, args...), line, column)
	}
	p.at, p.tok = len(p.text), token{at: len(p.text)}
}

// fail reports an error at the current token.
func (p *parser) fail(code s3err.Code, format string, args ...any) {
	p.failAt(p.tok.at, code, format, args...)
}

// expected reports that the current token is not what has to come.
func (p *parser) expected(code s3err.Code, what string) {
	switch {
	case p.is(unsupported...):
		p.fail(s3err.UnsupportedSQLStructure, "Select does not support %s", strings.ToUpper(p.tok.text))
	case p.is("SELECT"):
		p.fail(s3err.UnsupportedSQLStructure, "Select does not support subqueries")
	default:
		p.fail(code, "Expected %s", what)
	}
}

// next returns the current token and moves on.
func (p *parser) next() token {
	t := p.tok
	p.tok = p.scan()
	return t
}

// is reports whether the current token is one of these keywords or symbols.
func (p *parser) is(any ...string) bool {
	return (p.tok.kind == tokenWord || p.tok.kind == tokenSymbol) &&
		slices.ContainsFunc(any, func(s string) bool { return strings.EqualFold(s, p.tok.text) })
}

// accept moves on if the current token is s.
func (p *parser) accept(s string) bool {
	ok := p.is(s)
	if ok {
		p.next()
	}
	return ok
}

// expect moves over s, which has to come.
func (p *parser) expect(s string) {
	switch {
	case p.accept(s):
	case inWord(rune(s[0])):
		p.expected(s3err.ParseExpectedKeyword, s)
	default:
		p.expected(s3err.ParseExpectedTokenType, "'"+s+"'")
	}
}

// isName reports whether the current token can name something.
func (p *parser) isName() bool {
	return p.tok.kind == tokenName || p.tok.kind == tokenWord && !p.is(reserved...)
}

// alias reads "[AS] name" if it is there.
func (p *parser) alias() (name string, ok bool) {
	if p.accept("AS") && !p.isName() {
		p.expected(s3err.ParseExpectedIdentForAlias, "a name")
	}
	if !p.isName() {
		return "", false
	}
	return p.next().text, true
}

// count reads a whole number that is not negative.
func (p *parser) count() int64 {
	n, err := strconv.ParseInt(p.tok.text, 10, 64)
	if p.tok.kind != tokenNumber || err != nil {
		p.expected(s3err.ParseExpectedNumber, "a whole number")
	}
	p.next()
	return n
}

// nested parses a rule that may come back to itself.
func (p *parser) nested(rule func() expr) expr {
	if p.depth == maxDepth {
		p.fail(s3err.UnsupportedSQLStructure, "The expression is nested more than %d deep", maxDepth)
		return nil
	}
	p.depth++
	x := rule()
	p.depth--
	return x
}
