package machine

import (
	"cmp"
	"slices"
	"sort"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Span is a range of a blob. In an encrypted filesystem it counts plaintext bytes, as extents do.
type Span struct{ At, Len uint32 }

// End returns the first byte after the span.
func (s Span) End() uint32 { return s.At + s.Len }

// Spans are ranges of one blob, ascending and not overlapping.
type Spans []Span

// Union returns the bytes that are in any of the spans. It reuses their memory.
func Union(all []Span) Spans {
	slices.SortFunc(all, func(a, b Span) int { return cmp.Compare(a.At, b.At) })
	out := all[:0]
	for _, s := range all {
		if last := len(out) - 1; last >= 0 && s.At <= out[last].End() {
			out[last].Len = max(out[last].End(), s.End()) - out[last].At
		} else {
			out = append(out, s)
		}
	}
	return out
}

// Bytes returns the total length.
func (l Spans) Bytes() (n int) {
	for _, s := range l {
		n += int(s.Len)
	}
	return n
}

// Find returns the index of the span that contains all of s.
func (l Spans) Find(s Span) (i int, ok bool) {
	i = sort.Search(len(l), func(i int) bool { return l[i].End() > s.At })
	return i, i < len(l) && l[i].At <= s.At && s.End() <= l[i].End()
}

// Covers reports whether every span of other is inside a span of l.
func (l Spans) Covers(other Spans) bool {
	for _, s := range other {
		if _, ok := l.Find(s); !ok {
			return false
		}
	}
	return true
}

func (l *Spans) Wire(c *wire.Coder, most int) {
	var end uint32
	wire.List(c, (*[]Span)(l), most, func(s *Span) {
		gap := s.At - end
		wire.Upto(c, &gap, store.MaxBlob)
		wire.Upto(c, &s.Len, store.MaxBlob)
		s.At = end + gap
		end = s.End()
		c.Require(s.Len > 0 && end <= store.MaxBlob)
	})
}
