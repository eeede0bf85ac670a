package httpguard

import (
	"bytes"
	"errors"
	"strconv"
)

// phase is the part of a request that comes next.
type phase uint8

const (
	inHead phase = iota
	inChunkSize
	inTrailer
)

// maxLines bounds the lines of a head or a trailer. S3's 2 KB of metadata fit in fewer.
const maxLines = 1024

var (
	errRefused = errors.New("the request is ambiguous, malformed or too large")
	crlf       = []byte("\r\n")
)

// framing follows the requests of one connection.
type framing struct {
	limit int   // bytes of a head, a trailer or the line of a chunk
	pass  int64 // bytes of a body that come before the next phase
	phase phase

	// How far the block of this phase has been looked through, so that one which comes byte by
	// byte costs no more than one which comes at once.
	scanned, lineStart, lines int
}

// next is given what has come, beginning with the block of the phase. If that is whole it takes
// n bytes and returns what goes on in their place, which aliases b. Else n is 0.
//
// REQUIRES: f.pass == 0.
func (f *framing) next(b []byte) (block []byte, n int, err error) {
	if n, err = f.findEnd(b); n == 0 {
		return nil, 0, err
	}
	f.scanned, f.lineStart, f.lines = 0, 0, 0
	switch block = b[:n]; f.phase {
	case inHead:
		block, err = f.head(block)
	case inChunkSize:
		err = f.chunkSize(block[:n-len(crlf)])
	case inTrailer:
		f.phase = inHead
	}
	return block, n, err
}

// findEnd returns the length of the block: one line of a chunk, else lines up to an empty one.
func (f *framing) findEnd(b []byte) (int, error) {
	for {
		i := bytes.IndexByte(b[f.scanned:], '\n')
		if i < 0 {
			if f.scanned = len(b); len(b) > f.limit {
				return 0, errRefused
			}
			return 0, nil
		}
		end := f.scanned + i + 1
		line, ok := bytes.CutSuffix(b[f.lineStart:end], crlf)
		f.scanned, f.lineStart, f.lines = end, end, f.lines+1
		switch {
		case !ok, bytes.IndexByte(line, '\r') >= 0, end > f.limit, f.lines > maxLines:
			return 0, errRefused
		case len(line) == 0, f.phase == inChunkSize:
			return end, nil
		case line[0] == ' ', line[0] == '\t': // a folded line, which some take for a header of its own
			return 0, errRefused
		}
	}
}

// head finds how the body ends, and returns the head without what is to be dropped.
func (f *framing) head(b []byte) ([]byte, error) {
	first, rest, _ := bytes.Cut(b, crlf)
	if len(first) == 0 {
		return nil, nil // old clients send an empty line behind a body
	}
	kept, framed := len(b)-len(rest), false
	for line := range bytes.Lines(rest) {
		name, value, _ := bytes.Cut(line, []byte(":"))
		switch {
		case is(name, "Content-Length"):
			length, err := strconv.ParseUint(string(trim(value)), 10, 63)
			if framed || err != nil {
				return nil, errRefused
			}
			f.pass, framed = int64(length), true
		case is(name, "Transfer-Encoding"):
			// net/http ignores this header of HTTP/1.0, and would take the body for a request.
			if framed || !is(trim(value), "chunked") || !bytes.HasSuffix(first, []byte(" HTTP/1.1")) {
				return nil, errRefused
			}
			f.phase, framed = inChunkSize, true
		case is(name, "Expect") && !is(trim(value), "100-continue"):
			continue
		case bytes.HasSuffix(name, []byte(" ")), bytes.HasSuffix(name, []byte("\t")):
			return nil, errRefused
		}
		kept += copy(b[kept:], line)
	}
	return b[:kept], nil
}

func (f *framing) chunkSize(line []byte) error {
	digits, _, _ := bytes.Cut(line, []byte(";"))
	size, err := strconv.ParseUint(string(digits), 16, 62)
	switch {
	case err != nil:
		return errRefused
	case size == 0:
		f.phase = inTrailer
	default:
		f.pass = int64(size) + int64(len(crlf)) // net/http sees to it that those two are
	}
	return nil
}

// is compares without regard to the case of ASCII: a letter that Unicode folds to one of ASCII's
// is longer.
func is(b []byte, s string) bool { return len(b) == len(s) && bytes.EqualFold(b, []byte(s)) }

func trim(value []byte) []byte { return bytes.Trim(value, " \t\r\n") }
