package s3select

import (
	"bytes"
	"encoding/json"
	"io"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

const endOfText = -1

// jsonScanner reads the tokens of JSON (RFC 8259). encoding/json's Decoder would
// buffer a token of any length. The first error stays, and from then on the text
// seems to be at its end.
type jsonScanner struct {
	in    *text
	ahead []byte // taken from in, and not yet read
	each  func(value.Value) error
	line  int64 // where the line of the current top-level value begins
	start int64 // where the current record begins
	depth int
	buf   []byte
	err   error
}

func (s *jsonScanner) fail(err error) {
	if s.err == nil && err != nil {
		s.err, s.ahead = err, nil
	}
}

func (s *jsonScanner) expected(what string) {
	s.fail(s3err.Errorf(s3err.JSONParsingError, "The object is not valid JSON: expected %s near byte %d.", what, s.in.off))
}

// fill makes s.ahead the next bytes of the text, and reports whether there are any.
func (s *jsonScanner) fill() bool {
	if s.err != nil {
		return false
	}
	if _, err := s.in.Peek(1); err != io.EOF {
		s.err = err
	}
	s.ahead, _ = s.in.Peek(s.in.Buffered())
	_, _ = s.in.Discard(len(s.ahead)) // they stay where they are until the next Peek
	return len(s.ahead) > 0
}

func (s *jsonScanner) peek() int {
	if len(s.ahead) > 0 || s.fill() {
		return int(s.ahead[0])
	}
	return endOfText
}

// skip passes n bytes of s.ahead.
func (s *jsonScanner) skip(n int) {
	s.ahead = s.ahead[n:]
	s.in.off += int64(n)
}

// token passes white space and returns the byte behind it.
func (s *jsonScanner) token() int {
	for {
		if c := s.peek(); c != ' ' && c != '\n' && c != '\t' && c != '\r' {
			return c
		}
		s.skip(1)
	}
}

func (s *jsonScanner) accept(c byte) bool {
	ok := s.token() == int(c)
	if ok {
		s.skip(1)
	}
	return ok
}

// sequence reads from an opening bracket to the closing one, each item with item.
func (s *jsonScanner) sequence(closing byte, item func()) {
	s.skip(1)
	if s.depth++; s.depth > value.MaxDepth {
		s.fail(s3err.Errorf(s3err.JSONParsingError, "The JSON is nested more than %d deep near byte %d.", value.MaxDepth, s.in.off))
	}
	if !s.accept(closing) {
		for more := s.err == nil; more; more = s.accept(',') {
			item()
		}
		if !s.accept(closing) {
			s.expected("',' or '" + string(closing) + "'")
		}
	}
	s.depth--
}

// members reads an object; member must read the value that has the name.
func (s *jsonScanner) members(member func(name string)) {
	s.sequence('}', func() {
		if s.token() != '"' {
			s.expected("a name")
			return
		}
		name := s.string()
		if !s.accept(':') {
			s.expected("':'")
		}
		member(name)
	})
}

// elements reads an array; element must read the value that has the index.
func (s *jsonScanner) elements(element func(i int64)) {
	i := int64(0)
	s.sequence(']', func() {
		element(i)
		i++
	})
}

// gather appends to s.buf up to the first byte that is in stop, or the end.
func (s *jsonScanner) gather(stop *[256]bool) {
	for s.peek() != endOfText {
		b, n := s.ahead, 0
		for n < len(b) && !stop[b[n]] {
			n++
		}
		s.buf = append(s.buf, b[:n]...)
		s.skip(n)
		if len(s.buf) > value.MaxRecord {
			s.fail(value.ErrTooLarge)
		}
		if n < len(b) {
			return
		}
	}
}

var (
	endsString  = [256]bool{'"': true, '\\': true, '\n': true}
	endsLiteral = [256]bool{' ': true, '\t': true, '\r': true, '\n': true, ',': true, ']': true, '}': true, '[': true, '{': true, '"': true}
)

func (s *jsonScanner) string() string {
	s.buf = s.buf[:0]
	s.move()
	for s.gather(&endsString); s.peek() == '\\'; s.gather(&endsString) {
		s.move()
		s.move()
	}
	if s.peek() != '"' {
		s.expected("the end of a string")
		return ""
	}
	s.move()
	if !utf8.Valid(s.buf) {
		s.fail(errEncoding)
	}
	if bytes.IndexByte(s.buf, '\\') < 0 {
		return string(s.buf[1 : len(s.buf)-1])
	}
	var unescaped string
	if json.Unmarshal(s.buf, &unescaped) != nil {
		s.expected("valid escapes in the string")
	}
	return unescaped
}

// move moves one byte to s.buf, if there is one.
func (s *jsonScanner) move() {
	if c := s.peek(); c != endOfText {
		s.buf = append(s.buf, byte(c))
		s.skip(1)
	}
}

// literal reads a number, true, false or null.
func (s *jsonScanner) literal() value.Value {
	s.buf = s.buf[:0]
	s.gather(&endsLiteral)
	switch string(s.buf) {
	case "true":
		return true
	case "false":
		return false
	case "null":
		return nil
	}
	n, ok := value.ParseNumber(string(s.buf))
	if !ok {
		s.expected("a value")
	}
	return n
}
