package fusefs

import "slices"

// span is a range of bytes. It includes its end, as a lock does.
type span struct{ start, end uint64 }

// sized returns the span of n bytes, of which there is at least one.
func sized(start uint64, n int) span { return span{start, start + uint64(n) - 1} }

// spans are ranges that do not overlap.
type spans []span

// without returns the bytes that are not in x.
func (s spans) without(x span) spans {
	var rest spans
	for _, r := range s {
		if !r.overlaps(x) {
			rest = append(rest, r)
			continue
		}
		if r.start < x.start {
			rest = append(rest, span{r.start, x.start - 1})
		}
		if r.end > x.end {
			rest = append(rest, span{x.end + 1, r.end})
		}
	}
	return rest
}

// except returns the bytes that are in none of others.
func (s spans) except(others spans) spans {
	for _, x := range others {
		s = s.without(x)
	}
	return s
}

// with returns the bytes of s and of x. It merges x with its neighbours.
func (s spans) with(x span) spans {
	var rest spans
	for _, r := range s.without(x) {
		switch {
		case r.end+1 == x.start:
			x.start = r.start
		case x.end+1 == r.start:
			x.end = r.end
		default:
			rest = append(rest, r)
		}
	}
	return append(rest, x)
}

func (s spans) overlap(x span) bool { return slices.ContainsFunc(s, x.overlaps) }

func (r span) overlaps(x span) bool { return r.start <= x.end && x.start <= r.end }
