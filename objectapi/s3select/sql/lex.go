package sql

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

type tokenKind uint8

const (
	tokenEnd       tokenKind = iota
	tokenWord                // a keyword or a name
	tokenName                // "a name"
	tokenString              // 'a string'
	tokenTimestamp           // `2010-01-01T`
	tokenNumber
	tokenSymbol
)

type token struct {
	kind tokenKind
	text string // without quotes
	at   int    // offset in the query
}

var (
	quotes = map[rune]tokenKind{'"': tokenName, '\'': tokenString, '`': tokenTimestamp}
	// symbols has the longer ones first.
	symbols = strings.Fields("<> != <= >= || = < > + - * / % ( ) [ ] , . ;")
)

// scan returns the token at p.at and moves behind it.
func (p *parser) scan() token {
	p.skipSpace()
	t, rest := token{at: p.at}, p.text[p.at:]
	if rest == "" {
		return t
	}
	first, _ := utf8.DecodeRuneInString(rest)
	switch {
	case quotes[first] != tokenEnd:
		return p.scanQuoted(quotes[first])
	case digits(strings.TrimPrefix(rest, ".")) > 0:
		t.kind, t.text = tokenNumber, rest[:numeral(rest)]
	case inWord(first):
		t.kind, t.text = tokenWord, rest[:len(rest)-len(strings.TrimLeftFunc(rest, inWord))]
	default:
		for _, s := range symbols {
			if strings.HasPrefix(rest, s) {
				t.kind, t.text = tokenSymbol, s
				break
			}
		}
		if t.text == "" {
			p.failAt(p.at, s3err.LexerInvalidChar, "The character %q is not valid in SQL", first)
		}
	}
	p.at += len(t.text)
	return t
}

// skipSpace moves behind white space and comments.
func (p *parser) skipSpace() {
	for rest := p.text[p.at:]; ; {
		rest = strings.TrimLeftFunc(rest, unicode.IsSpace)
		switch {
		case strings.HasPrefix(rest, "--"):
			_, rest, _ = strings.Cut(rest, "\n")
		case strings.HasPrefix(rest, "/*") && strings.Contains(rest[2:], "*/"):
			_, rest, _ = strings.Cut(rest[2:], "*/")
		default:
			p.at = len(p.text) - len(rest)
			return
		}
	}
}

// scanQuoted reads up to the closing quote; two quotes stand for one.
func (p *parser) scanQuoted(kind tokenKind) token {
	start, quote := p.at, p.text[p.at:p.at+1]
	for end := start; ; {
		n := strings.Index(p.text[end+1:], quote)
		if n < 0 {
			p.failAt(start, s3err.LexerInvalidLiteral, "The quote is never closed")
			return token{at: start}
		}
		if end += n + 2; !strings.HasPrefix(p.text[end:], quote) {
			p.at = end
			return token{kind, strings.ReplaceAll(p.text[start+1:end-1], quote+quote, quote), start}
		}
	}
}

func inWord(r rune) bool { return r == '_' || r == '$' || unicode.IsLetter(r) || unicode.IsDigit(r) }

// digits returns how many digits s begins with.
func digits(s string) int { return len(s) - len(strings.TrimLeft(s, "0123456789")) }

// numeral returns the length of the numeral that s begins with.
func numeral(s string) int {
	n := digits(s)
	if strings.HasPrefix(s[n:], ".") {
		n += 1 + digits(s[n+1:])
	}
	if n < len(s) && (s[n] == 'e' || s[n] == 'E') {
		exponent := n + 1
		if exponent < len(s) && (s[exponent] == '+' || s[exponent] == '-') {
			exponent++
		}
		if d := digits(s[exponent:]); d > 0 {
			n = exponent + d
		}
	}
	return n
}
