package sql

import (
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// function parses what stands between the parentheses of a call.
func (p *parser) function(t token) expr {
	switch name := strings.ToUpper(t.text); name {
	case "AVG", "COUNT", "MAX", "MIN", "SUM":
		return p.aggregate(name)
	case "CAST":
		return p.cast()
	case "COALESCE":
		return coalesce(p.list())
	case "NULLIF":
		args := p.arguments(name, 2)
		return nullIf(args[0], args[1])
	case "CHAR_LENGTH", "CHARACTER_LENGTH":
		return p.plain(name, 1, onString(func(s string) int64 { return int64(utf8.RuneCountInString(s)) }))
	case "LOWER":
		return p.plain(name, 1, onString(strings.ToLower))
	case "UPPER":
		return p.plain(name, 1, onString(strings.ToUpper))
	case "SUBSTRING":
		return p.substring()
	case "TRIM":
		return p.trim()
	case "DATE_ADD":
		return p.plain(name, 2, dateAdd(p.datePart(",", partSecond)))
	case "DATE_DIFF":
		return p.plain(name, 2, dateDiff(p.datePart(",", partSecond)))
	case "EXTRACT":
		return p.plain(name, 1, extract(p.datePart("FROM", partZoneMinute)))
	case "TO_STRING":
		return p.plain(name, 2, toString)
	case "TO_TIMESTAMP":
		return p.plain(name, 1, casts["TIMESTAMP"])
	case "UTCNOW":
		p.arguments(name, 0)
		return func(e *env) value.Value { return value.Timestamp{Time: e.now.UTC(), Precision: value.Millisecond} }
	}
	p.failAt(t.at, s3err.UnsupportedFunction, "Select does not support the function %.64s", t.text)
	return nil
}

// arguments parses exactly n arguments.
func (p *parser) arguments(name string, n int) (args []expr) {
	at := p.tok.at
	if !p.is(")") {
		args = p.list()
	}
	if len(args) != n {
		p.failAt(at, s3err.EvaluatorInvalidArguments, "%s has the wrong number of arguments", name)
		return make([]expr, n)
	}
	return args
}

// plain parses the n arguments of f.
func (p *parser) plain(name string, n int, f function) expr {
	args := p.arguments(name, n)
	return call(f, args[0], args[1:]...)
}

// casts are the conversions by the name of their type.
var casts = map[string]function{
	"BOOL": to(value.ToBool), "BOOLEAN": to(value.ToBool),
	"INT": to(value.ToInt), "INTEGER": to(value.ToInt), "SMALLINT": to(value.ToInt), "BIGINT": to(value.ToInt),
	"FLOAT": to(value.ToFloat), "REAL": to(value.ToFloat),
	"DECIMAL": to(value.ToDecimal), "NUMERIC": to(value.ToDecimal),
	"STRING": to(value.ToString), "VARCHAR": to(value.ToString),
	"TIMESTAMP": to(value.ToTimestamp),
}

func to[T any](convert func(value.Value) (T, error)) function {
	return func(_ *env, args []value.Value) (value.Value, error) { return convert(args[0]) }
}

func (p *parser) cast() expr {
	x := p.expression()
	p.expect("AS")
	f := casts[strings.ToUpper(p.tok.text)]
	if f == nil || p.tok.kind != tokenWord {
		p.expected(s3err.ParseExpectedTypeName, "BOOL, INT, FLOAT, DECIMAL, STRING or TIMESTAMP")
	}
	if p.next(); p.accept("(") { // precision and scale are ignored, as at AWS
		if p.count(); p.accept(",") {
			p.count()
		}
		p.expect(")")
	}
	return call(f, x)
}

func coalesce(args []expr) expr {
	return func(e *env) value.Value {
		for _, x := range args {
			if v := x(e); !value.Absent(v) {
				return v
			}
		}
		return nil
	}
}

func nullIf(a, b expr) expr {
	return func(e *env) value.Value {
		if v := a(e); e.equal(v, b(e)) != true {
			return v
		}
		return nil
	}
}
