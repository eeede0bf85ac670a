package sql

import (
	"math"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// text returns an argument that has to be a string.
func text(v value.Value) (string, error) {
	s, ok := v.(string)
	if !ok {
		return "", s3err.Errorf(s3err.IncorrectSQLFunctionArgumentType,
			"A string function was given a value of type %s. CAST it to STRING.", value.Type(v))
	}
	return s, nil
}

func onString[T any](f func(string) T) function {
	return func(_ *env, args []value.Value) (value.Value, error) {
		s, err := text(args[0])
		return f(s), err
	}
}

func concatenate(_ *env, args []value.Value) (value.Value, error) {
	a, err := value.ToString(args[0])
	if err != nil {
		return nil, err
	}
	b, err := value.ToString(args[1])
	if len(a)+len(b) > value.MaxRecord {
		return nil, value.ErrTooLarge
	}
	return a + b, err
}

// substring parses "s FROM start [FOR length]" or "s, start [, length]".
func (p *parser) substring() expr {
	s, separator := p.expression(), ","
	if !p.accept(",") {
		p.expect("FROM")
		separator = "FOR"
	}
	bounds := []expr{p.expression()}
	if p.accept(separator) {
		bounds = append(bounds, p.expression())
	}
	return call(substring, s, bounds...)
}

// substring counts characters from 1; positions before that count, and are empty.
func substring(_ *env, args []value.Value) (value.Value, error) {
	s, err := text(args[0])
	if err != nil {
		return nil, err
	}
	start, err := value.ToInt(args[1])
	if err != nil {
		return nil, err
	}
	start = max(start, math.MinInt64/2)
	s = s[offset(s, start-1):]
	if len(args) == 2 {
		return s, nil
	}
	length, err := value.ToInt(args[2])
	if length < 0 {
		return nil, s3err.Errorf(s3err.IllegalSQLFunctionArgument, "The length of a SUBSTRING is negative.")
	}
	return s[:offset(s, length+min(start-1, 0))], err
}

// offset returns how many bytes the first n characters of s have.
func offset(s string, n int64) int {
	for i := range s {
		if n <= 0 {
			return i
		}
		n--
	}
	return len(s)
}

// trim parses "[[LEADING | TRAILING | BOTH] [characters] FROM] s".
func (p *parser) trim() expr {
	cut, sided := strings.Trim, true
	switch {
	case p.accept("LEADING"):
		cut = strings.TrimLeft
	case p.accept("TRAILING"):
		cut = strings.TrimRight
	default:
		sided = p.accept("BOTH")
	}
	f := func(e *env, args []value.Value) (value.Value, error) {
		s, err := text(args[0])
		if err != nil {
			return nil, err
		}
		set, err := text(args[1])
		if err != nil || !e.spend(len(s)*(len(set)/16)) { // the set is searched for each character
			return nil, err
		}
		return cut(s, set), nil
	}
	if p.accept("FROM") {
		return call(f, p.expression(), constant(" "))
	}
	x := p.expression()
	if !sided && !p.is("FROM") {
		return call(f, x, constant(" "))
	}
	p.expect("FROM")
	return call(f, p.expression(), x)
}
