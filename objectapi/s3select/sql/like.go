package sql

import (
	"unicode/utf8"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// pattern is the characters of a LIKE pattern, with these for its wildcards.
type pattern []rune

const (
	anyOne  rune = -1 // _
	anyMany rune = -2 // %
)

// like returns the function of one LIKE, which keeps its last pattern.
func like() function {
	var (
		source   [2]string
		compiled pattern
	)
	return func(e *env, args []value.Value) (_ value.Value, err error) {
		var operands [3]string
		for i, v := range args {
			s, ok := v.(string)
			if !ok {
				return nil, s3err.Errorf(s3err.LikeInvalidInputs, "LIKE was given a value of type %s. CAST it to STRING.", value.Type(v))
			}
			operands[i] = s
		}
		if len(args) == 3 && utf8.RuneCountInString(operands[2]) != 1 {
			return nil, s3err.Errorf(s3err.LikeInvalidInputs, "ESCAPE takes one character.")
		}
		if now := [2]string(operands[1:]); now != source {
			if !e.spend(4 * len(now[0])) {
				return nil, nil
			}
			if compiled, err = compile(now[0], now[1]); err != nil {
				return nil, err
			}
			source = now
		}
		return compiled.match(e, operands[0]), nil
	}
}

func compile(source, escape string) (p pattern, err error) {
	escaped := false
	for _, r := range source {
		switch isEscape := string(r) == escape; {
		case escaped && !isEscape && r != '%' && r != '_':
			return nil, errEscape
		case escaped:
			escaped = false
		case isEscape:
			escaped = true
			continue
		case r == '%':
			r = anyMany
		case r == '_':
			r = anyOne
		}
		p = append(p, r)
	}
	if escaped {
		return nil, errEscape
	}
	return p, nil
}

var errEscape = s3err.Errorf(s3err.LikeInvalidInputs, "The escape character of LIKE must be followed by %%, _ or itself.")

// match goes back only to the last %, since what an earlier one could take, that
// one can too. It takes at most len(s) × len(p) steps, which are accounted for.
func (p pattern) match(e *env, s string) bool {
	at, next := 0, 0            // in s and in p
	retryAt, retryNext := 0, -1 // the same behind the last %
	for at < len(s) {
		r, size := utf8.DecodeRuneInString(s[at:])
		switch {
		case next < len(p) && p[next] == anyMany:
			next++
			retryAt, retryNext = at, next
		case next < len(p) && (p[next] == r || p[next] == anyOne):
			at, next = at+size, next+1
		case retryNext < 0 || !e.spend(at-retryAt):
			return false
		default:
			_, size = utf8.DecodeRuneInString(s[retryAt:])
			retryAt += size
			at, next = retryAt, retryNext
		}
	}
	for next < len(p) && p[next] == anyMany {
		next++
	}
	return next == len(p)
}
