package intent

import (
	"cmp"
	"slices"
	"sort"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// row is a row of a column. In a change, a nil value deletes it.
type row struct {
	address string
	value   []byte
}

func (r *row) wire(c *wire.Coder) {
	wireAddress(c, &r.address)
	c.Bytes(&r.value, maxList)
}

// from returns the rows at or behind an address.
func from(rows []row, address string) []row {
	return rows[sort.Search(len(rows), func(i int) bool { return rows[i].address >= address }):]
}

// page is all rows of a span, in order.
type page struct {
	span
	rows []row
}

func (p page) cut(to interval) page {
	p.interval, p.rows = to, from(p.rows, to.lo)
	p.rows = p.rows[:len(p.rows)-len(from(p.rows, to.hi))]
	return p
}

// pages are the rows that are known of other ranges. They are in order and do not overlap.
type pages []page

func (ps *pages) wire(c *wire.Coder) {
	wire.List(c, (*[]page)(ps), maxList, func(p *page) {
		p.span.wire(c)
		wire.List(c, &p.rows, maxList, func(r *row) { r.wire(c) })
	})
}

// find returns the index of the first page that ends behind an address, and whether it has the address.
func (ps pages) find(col store.Col, address string) (i int, found bool) {
	i = sort.Search(len(ps), func(i int) bool { return cmp.Or(cmp.Compare(ps[i].col, col), cmp.Compare(ps[i].hi, address)) > 0 })
	return i, i < len(ps) && ps[i].col == col && ps[i].lo <= address
}

// unknown returns the parts of a span that no page has.
func (ps pages) unknown(s span) (gaps []span) {
	for i, _ := ps.find(s.col, s.lo); i < len(ps) && ps[i].col == s.col && ps[i].lo < s.hi; i++ {
		if s.lo < ps[i].lo {
			gaps = append(gaps, span{col: s.col, interval: interval{s.lo, ps[i].lo}})
		}
		s.lo = ps[i].hi
	}
	if !s.empty() {
		gaps = append(gaps, span{col: s.col, interval: s.interval})
	}
	return gaps
}

// add adds what is new in a page.
func (ps *pages) add(p page) {
	for _, gap := range ps.unknown(p.span) {
		i, _ := ps.find(gap.col, gap.lo)
		*ps = slices.Insert(*ps, i, p.cut(gap.interval))
	}
}

// first implements [source].
func (ps pages) first(s span) (*row, error) {
	for !s.empty() {
		i, found := ps.find(s.col, s.lo)
		if !found {
			return nil, &missing{span: s}
		}
		if rows := from(ps[i].rows, s.lo); len(rows) > 0 && rows[0].address < s.hi {
			return &rows[0], nil
		}
		s.lo = ps[i].hi
	}
	return nil, nil
}

// source has rows.
type source interface {
	// first returns the first row of a span, or nil.
	first(span) (*row, error)
}

// passed returns the part of a span on which it depends that r is its first row.
func passed(s span, r *row) span {
	if r != nil {
		s.hi = after(r.address)
	}
	return s
}

// cursor is a [store.Iterator] over a source.
type cursor struct {
	source
	span
	release func() error // may be nil

	begun bool
	row   *row
	err   error
}

// Next implements [store.Iterator].
func (c *cursor) Next() bool {
	if !c.begun {
		return c.seek(c.lo)
	}
	return c.row != nil && c.seek(after(c.row.address))
}

// SeekGE implements [store.Iterator].
func (c *cursor) SeekGE(key, suffix []byte) bool { return c.seek(address(key, suffix)) }

func (c *cursor) seek(address string) bool {
	rest := c.span
	c.begun = true
	c.row = nil
	rest.lo = max(c.lo, address)
	if c.err == nil && !rest.empty() {
		c.row, c.err = c.first(rest)
	}
	return c.row != nil
}

// Key implements [store.Iterator].
func (c *cursor) Key() []byte { return keyOf(c.row.address) }

// Suffix implements [store.Iterator].
func (c *cursor) Suffix() []byte { return []byte(c.row.address[KeySize:]) }

// Value implements [store.Iterator].
func (c *cursor) Value() []byte { return c.row.value }

// Close implements [store.Iterator].
func (c *cursor) Close() error {
	if c.release != nil {
		return cmp.Or(c.err, c.release())
	}
	return c.err
}

// drop removes the pages of a column, and returns their spans.
func (ps *pages) drop(col store.Col) (spans []span) {
	for _, p := range *ps {
		if p.col == col {
			spans = append(spans, p.span)
		}
	}
	*ps = slices.DeleteFunc(*ps, func(p page) bool { return p.col == col })
	return spans
}
