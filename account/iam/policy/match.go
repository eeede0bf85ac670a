package policy

import (
	"slices"
	"strings"
	"unicode/utf8"
)

func (e *evaluation) matchAny(patterns []pattern, s string) bool {
	for i := range patterns {
		if e.matchQuickly(&patterns[i], s) {
			return true
		}
	}
	return false
}

// matchQuickly is match with shortcuts: most patterns are a text or a prefix, or fail at their first literal.
func (e *evaluation) matchQuickly(p *pattern, s string) bool {
	t := p.tokens
	switch {
	case len(t) == 0 || t[0].kind != literal:
	case len(t) == 1:
		return s == t[0].text
	case !strings.HasPrefix(s, t[0].text):
		return false
	case len(t) == 2 && t[1].kind == anyRun:
		return true
	}
	return e.match(*p, s)
}

// match reports whether all of s matches p. It goes back only to the last *, since what an
// earlier one could take more the last can take as well.
func (e *evaluation) match(p pattern, s string) bool {
	tokens, ok := e.resolve(p)
	if !ok {
		return false
	}
	star, behind := -1, "" // the last *, and what it has not taken
	for i := 0; !e.exhausted(); {
		switch {
		case i == len(tokens):
			if s == "" {
				return true
			}
		case tokens[i].kind == anyRun:
			if i == len(tokens)-1 {
				return true
			}
			star, behind = i, s
			i++
			continue
		default:
			e.spend(len(tokens[i].text))
			if s, ok = tokens[i].cut(s); ok {
				i++
				continue
			}
		}
		if star < 0 || behind == "" {
			return false
		}
		i = star + 1
		behind = e.skip(behind, tokens[i])
		s = behind
	}
	return false
}

// cut returns what is left of s behind a literal or a ?.
func (t *token) cut(s string) (rest string, ok bool) {
	if t.kind == literal {
		return strings.CutPrefix(s, t.text)
	}
	_, width := utf8.DecodeRuneInString(s)
	return s[width:], s != ""
}

// skip drops the first character of s, and all up to where next can match.
func (e *evaluation) skip(s string, next token) string {
	_, width := utf8.DecodeRuneInString(s)
	s = s[width:]
	if next.kind != literal || next.text == "" {
		return s
	}
	at := strings.IndexByte(s, next.text[0])
	if at < 0 {
		at = len(s)
	}
	e.spend(at)
	return s[at:]
}

// resolve returns the tokens with variables replaced by literals: a * in a value is no
// wildcard. A pattern with a variable that has no single value matches nothing.
func (e *evaluation) resolve(p pattern) (tokens []token, ok bool) {
	if !p.variables {
		return p.tokens, true
	}
	tokens = slices.Clone(p.tokens)
	for i, t := range tokens {
		if t.kind != variable {
			continue
		}
		switch values := e.context.Values(t.text); {
		case len(values) == 1:
			tokens[i] = token{text: values[0]}
		case len(values) == 0 && t.fallback != nil:
			tokens[i] = token{text: *t.fallback}
		default:
			return nil, false
		}
		if e.spend(len(tokens[i].text)); e.exhausted() {
			return nil, false
		}
	}
	return tokens, true
}

// equalFold compares s with a pattern without wildcards, whatever their case.
func (e *evaluation) equalFold(p pattern, s string) bool {
	tokens, ok := e.resolve(p)
	if len(tokens) == 1 {
		return strings.EqualFold(tokens[0].text, s)
	}
	var text strings.Builder
	for _, t := range tokens {
		text.WriteString(t.text)
	}
	return ok && strings.EqualFold(text.String(), s)
}

// matchARN matches each part of an ARN by itself, so that no wildcard spans two.
func (e *evaluation) matchARN(parts []pattern, arn string) bool {
	for _, p := range parts[:len(parts)-1] {
		field, rest, ok := strings.Cut(arn, ":")
		if !ok || !e.match(p, field) {
			return false
		}
		arn = rest
	}
	return e.match(parts[len(parts)-1], arn)
}
