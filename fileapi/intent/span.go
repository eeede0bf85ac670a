package intent

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// KeySize is the length of every key. A row's address, its key followed by its suffix, therefore sorts as the row does.
const KeySize = 8

// The addresses of all rows are in [bottom, top).
const (
	bottom = "\x00\x00\x00\x00\x00\x00\x00\x00"
	top    = "\xff\xff\xff\xff\xff\xff\xff\xff\xff"
)

// maxAddress bounds an address, and maxList a list, in a message.
const (
	maxAddress = 16 << 10
	maxList    = math.MaxInt32
)

func address(key, suffix []byte) string { return string(key) + string(suffix) }

func keyOf(address string) []byte { return []byte(address[:KeySize]) }

// after returns the first address behind one.
func after(address string) string { return address + "\x00" }

// nextKey returns the first address behind all that have the key of one.
func nextKey(address string) string {
	n := binary.BigEndian.Uint64(keyOf(address))
	if n == math.MaxUint64 {
		return top
	}
	return string(binary.BigEndian.AppendUint64(nil, n+1))
}

func wireAddress(c *wire.Coder, a *string) {
	c.Str(a, maxAddress)
	c.Require(len(*a) >= KeySize)
}

// interval is the addresses in [lo, hi).
type interval struct{ lo, hi string }

// between returns the addresses of the keys from lower to upper. Either may be empty, for no bound.
func between(lower, upper []byte) interval {
	return interval{max(string(lower), bottom), cmp.Or(string(upper), top)}
}

func rangeOf(rd store.Reader) interval { return between(rd.RangeStart(), rd.RangeEnd()) }

func (i interval) empty() bool              { return i.lo >= i.hi }
func (i interval) has(address string) bool  { return i.lo <= address && address < i.hi }
func (i interval) covers(o interval) bool   { return i.lo <= o.lo && o.hi <= i.hi }
func (i interval) and(o interval) interval  { return interval{max(i.lo, o.lo), min(i.hi, o.hi)} }
func (i interval) overlaps(o interval) bool { return i.lo < o.hi && o.lo < i.hi }

func (i *interval) wire(c *wire.Coder) {
	wireAddress(c, &i.lo)
	wireAddress(c, &i.hi)
}

// ownColumns stands in a lock for all columns of which [Protocol.Own] is true.
const ownColumns store.Col = 0

// span is an interval of one column, to be read or written. As a lock it also covers the rows that are not there.
type span struct {
	col store.Col
	interval
	write bool
}

func point(col store.Col, address string) span {
	return span{col: col, interval: interval{address, after(address)}}
}

func (s *span) wire(c *wire.Coder) {
	wire.U8(c, &s.col)
	s.interval.wire(c)
	c.Bool(&s.write)
}

func wireSpans(c *wire.Coder, spans *[]span) {
	wire.List(c, spans, maxList, func(s *span) { s.wire(c) })
}

// spanList is spans as a message of their own.
type spanList []span

func (l *spanList) wire(c *wire.Coder) { wireSpans(c, (*[]span)(l)) }

func (s span) size() int { return len(s.lo) + len(s.hi) + 6 }

// divide returns the parts of spans inside an interval, and those outside.
func divide(spans []span, i interval) (inside, outside []span) {
	add := func(to *[]span, s span, part interval) {
		s.interval = s.and(part)
		if !s.empty() {
			*to = append(*to, s)
		}
	}
	for _, s := range spans {
		add(&outside, s, interval{bottom, i.lo})
		add(&inside, s, i)
		add(&outside, s, interval{i.hi, top})
	}
	return inside, outside
}

// joined sorts spans, and joins those of one column and mode that touch.
func joined(spans []span) []span {
	mode := func(s span) int {
		if s.write {
			return 1
		}
		return 0
	}
	slices.SortFunc(spans, func(a, b span) int {
		return cmp.Or(cmp.Compare(a.col, b.col), mode(a)-mode(b), cmp.Compare(a.lo, b.lo))
	})
	out := spans[:0]
	for _, s := range spans {
		if n := len(out) - 1; n >= 0 && out[n].col == s.col && out[n].write == s.write && s.lo <= out[n].hi {
			out[n].hi = max(out[n].hi, s.hi)
		} else {
			out = append(out, s)
		}
	}
	return out
}

// head returns how many of the first items fit into a message. That is at least one.
func head[T any](items []T, size func(T) int) int {
	sum := 0
	for i, item := range items {
		sum += size(item)
		if i > 0 && sum > messageBytes {
			return i
		}
	}
	return len(items)
}
