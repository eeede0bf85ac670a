package s3select

import (
	"io"

	"github.com/cairn-storage/cairn/objectapi/s3select/sql"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// readJSON reads a sequence of JSON values, which both DOCUMENT and LINES are, and
// calls each with what the path leads to in those whose line begins at first or
// later. The path is followed in the stream: only records are held in memory, so
// a document may be of any size.
func readJSON(in *text, path []sql.Step, first int64, each func(value.Value) error) error {
	s := &jsonScanner{in: in, each: each}
	if first == 0 {
		s.fail(in.skipMark())
	} else {
		s.fail(in.seek(first, "\n"))
		s.line = in.off
	}
	for s.more() {
		s.follow(path)
	}
	if s.err == io.EOF {
		return nil
	}
	return s.err
}

// more reports whether another value of the sequence is to be read.
func (s *jsonScanner) more() bool {
	for s.line <= s.in.last {
		switch s.peek() {
		case endOfText:
			return false
		case '\n':
			s.line = s.in.off + 1
		case ' ', '\t', '\r':
		default:
			return true
		}
		s.skip(1)
	}
	return false
}

// follow reads a value and emits what path leads to in it, or MISSING if that is
// nothing.
func (s *jsonScanner) follow(path []sql.Step) {
	if len(path) == 0 {
		s.start = s.in.off
		s.emit(s.value(true))
		return
	}
	step, found := path[0], false
	visit := func(matches bool) {
		if found = found || matches; matches {
			s.follow(path[1:])
		} else {
			s.value(false)
		}
	}
	switch s.token() {
	case '{':
		s.members(func(name string) { visit(step.Matches(name)) })
	case '[':
		s.elements(func(i int64) { visit(step.Kind == sql.AllElements || step.Kind == sql.Element && step.Index == i) })
	default:
		s.value(false)
	}
	if !found {
		s.emit(value.Missing{})
	}
}

func (s *jsonScanner) emit(record value.Value) {
	if s.err == nil {
		s.fail(s.each(record))
	}
}

// value reads a value, and returns it if it is to be kept.
func (s *jsonScanner) value(keep bool) (v value.Value) {
	switch s.token() {
	case '{':
		o := &value.Object{}
		s.members(func(name string) {
			if !keep {
				s.value(false)
				return
			}
			s.checkSize()
			o.Names, o.Values = append(o.Names, name), append(o.Values, s.value(true))
		})
		v = o
	case '[':
		list := value.List{}
		s.elements(func(int64) {
			if element := s.value(keep); keep {
				list = append(list, element)
			}
		})
		v = list
	case '"':
		v = s.string()
	default:
		v = s.literal()
	}
	if keep {
		s.checkSize()
	}
	return v
}

// checkSize fails if what was read of the record is too much.
func (s *jsonScanner) checkSize() {
	if s.in.off-s.start > value.MaxRecord {
		s.fail(value.ErrTooLarge)
	}
}
