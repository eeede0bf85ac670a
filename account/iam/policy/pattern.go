package policy

import (
	"fmt"
	"slices"
	"strings"
)

// pattern is a text with wildcards and variables.
type pattern struct {
	tokens    []token
	variables bool // some token is one
}

type token struct {
	kind     tokenKind
	text     string  // of a literal; the key of a variable, in lower case
	fallback *string // of a variable
}

type tokenKind uint8

const (
	literal tokenKind = iota
	anyOne            // ?
	anyRun            // *
	variable
)

// syntax says what has a meaning in a pattern.
type syntax struct{ wildcards, variables bool }

func compile(s string, with syntax) (p pattern, err error) {
	for s != "" {
		t, n := token{kind: literal}, 1
		switch {
		case with.wildcards && s[0] == '*':
			t.kind = anyRun
		case with.wildcards && s[0] == '?':
			t.kind = anyOne
		case with.variables && strings.HasPrefix(s, "${"):
			if t, n, err = cutVariable(s); err != nil {
				return p, err
			}
		default:
			if n = 1 + strings.IndexAny(s[1:], "*?$"); n == 0 {
				n = len(s)
			}
			t.text = s[:n]
		}
		p.add(t)
		s = s[n:]
	}
	return p, nil
}

func (p *pattern) add(t token) {
	if n := len(p.tokens); n > 0 && p.tokens[n-1].kind == t.kind && (t.kind == literal || t.kind == anyRun) {
		p.tokens[n-1].text += t.text
		return
	}
	p.tokens = append(p.tokens, t)
	p.variables = p.variables || t.kind == variable
}

// cutVariable reads the ${key} or ${key, 'default'} that s begins with, which is n bytes long.
func cutVariable(s string) (t token, n int, err error) {
	inner, _, closed := strings.Cut(s[2:], "}")
	n = len(inner) + len("${}")
	if closed && (inner == "*" || inner == "?" || inner == "$") {
		return token{kind: literal, text: inner}, n, nil
	}
	key, quoted, hasDefault := strings.Cut(inner, ",")
	t = token{kind: variable, text: strings.ToLower(strings.TrimSpace(key))}
	quoted = strings.TrimSpace(quoted)
	if !closed || !validKey(t.text) || hasDefault && (len(quoted) < 2 || quoted[0] != '\'' || quoted[len(quoted)-1] != '\'') {
		return t, 0, fmt.Errorf("%.80q does not begin with a variable such as ${aws:username} or ${aws:username, 'default'}", s)
	}
	if hasDefault {
		t.fallback = new(quoted[1 : len(quoted)-1])
	}
	return t, n, nil
}

// fixed reports whether the pattern matches one text only, whatever the request is.
func (p pattern) fixed() bool {
	return !slices.ContainsFunc(p.tokens, func(t token) bool { return t.kind != literal })
}

// keys returns the keys of the variables.
func (p pattern) keys() (keys []string) {
	for _, t := range p.tokens {
		if t.kind == variable {
			keys = append(keys, t.text)
		}
	}
	return keys
}

// arnFields is how many parts an ARN has; the last may hold colons.
const arnFields = 6

// splitARN returns the parts of a pattern of ARNs, fewer if it has too few colons.
func (p pattern) splitARN() []pattern {
	parts := make([]pattern, 1, arnFields)
	for _, t := range p.tokens {
		if t.kind != literal {
			parts[len(parts)-1].add(t)
			continue
		}
		for i, text := range strings.SplitN(t.text, ":", arnFields-len(parts)+1) {
			if i > 0 {
				parts = append(parts, pattern{})
			}
			parts[len(parts)-1].add(token{kind: literal, text: text})
		}
	}
	return parts
}

// Match reports whether s matches a pattern in which * stands for any characters and ?
// for one.
func Match(wildcards, s string) bool {
	p, _ := compile(wildcards, syntax{wildcards: true}) // only variables can be wrong
	e := evaluation{steps: maxSteps}
	return e.match(p, s)
}
