package intent

import "github.com/cairn-storage/cairn/store"

// How many rows a rehearsal reads ahead: at first, and when it reads on.
const (
	firstAhead = 16
	laterAhead = 512
)

// rehearsal runs a request at its coordinator, to learn which spans of other ranges it needs.
// It stands in for the request's home, ignores locks and changes nothing.
type rehearsal struct {
	*caller
	home  interval
	known *pages // are preferred to reading
	seen  pages

	changes changes
	needs   []span
	err     error // of a read
}

var _ store.Txn = (*rehearsal)(nil)

// needed runs f and returns the spans. Its result does not count: the rows are of different instants.
func (r *rehearsal) needed(tx store.Txn, f func(*Txn)) ([]span, error) {
	r.changes, r.needs = changes{}, nil
	t := &Txn{Reader: r, tx: tx, p: r.p, home: r.home, away: r}
	t.wrote = func(s span) { r.needs = append(r.needs, s) }
	rehearse(t, f)
	return joined(r.needs), r.err
}

// rehearse runs f until it returns or panics. Rows of different instants can break what a machine
// relies on. A fault that does not come from them shows again in the request's home.
func rehearse(t *Txn, f func(*Txn)) {
	defer func() { _ = recover() }()
	f(t)
}

// first implements [source].
func (r *rehearsal) first(s span) (*row, error) {
	found, err := r.known.first(s)
	if err != nil {
		found, err = r.read(s)
	}
	if !r.home.has(s.lo) {
		r.needs = append(r.needs, passed(s, found))
	}
	return found, err
}

func (r *rehearsal) read(s span) (*row, error) {
	for r.err == nil {
		found, err := r.seen.first(s)
		m, ok := err.(*missing)
		if !ok {
			return found, nil
		}
		q := &askRows{spans: []span{point(m.col, m.lo)}, ahead: firstAhead}
		if i, _ := r.seen.find(m.col, m.lo); i > 0 && r.seen[i-1].col == m.col && r.seen[i-1].hi == m.lo {
			q.ahead = laterAhead
		} else {
			q.spans = append(q.spans, r.likely(m.span)...)
		}
		var got pages
		r.err = r.ask(m.lo, queryRows, q, &got)
		for _, p := range got {
			r.seen.add(p)
		}
	}
	return nil, r.err
}

// likely returns the unknown rows that will probably be read after those of s.
func (r *rehearsal) likely(s span) (spans []span) {
	add := func(cols []store.Col, key string) {
		for _, col := range cols {
			if row := point(col, key); row != point(s.col, s.lo) {
				spans = append(spans, r.seen.unknown(row)...)
			}
		}
	}
	switch {
	case r.p.Own(s.col):
		add(r.p.OfKey, s.lo[:KeySize])
	case len(r.seen) == 0:
		add(r.p.OfRange, string(r.p.rangeKey(r)))
		add(r.p.OfKey, string(r.call.Key))
	}
	first := string(r.p.FirstKey)
	if s.lo[:KeySize] == first {
		add(r.p.OfFirst, first)
	}
	return joined(spans)
}

// NS implements [store.Reader].
func (r *rehearsal) NS() store.NS { return r.call.NS }

// RangeStart implements [store.Reader].
func (r *rehearsal) RangeStart() []byte { return bound(r.home.lo, bottom) }

// RangeEnd implements [store.Reader].
func (r *rehearsal) RangeEnd() []byte { return bound(r.home.hi, top) }

func bound(address, none string) []byte {
	if address == none {
		return nil
	}
	return []byte(address)
}

// Get implements [store.Reader].
func (r *rehearsal) Get(col store.Col, key, suffix []byte) ([]byte, bool, error) {
	return r.changes.get(col, address(key, suffix), r.read)
}

// Iter implements [store.Reader].
func (r *rehearsal) Iter(col store.Col, lower, upper []byte) (store.Iterator, error) {
	return &cursor{source: r, span: span{col: col, interval: between(lower, upper).and(r.home)}}, nil
}

// Put implements [store.Txn].
func (r *rehearsal) Put(col store.Col, key, suffix, value []byte) {
	r.changes.set(change{col, row{address(key, suffix), value}})
}

// Delete implements [store.Txn].
func (r *rehearsal) Delete(col store.Col, key, suffix []byte) { r.Put(col, key, suffix, nil) }

// Ref implements [store.Txn].
func (*rehearsal) Ref(store.BlobID) error { return nil }

// Unref implements [store.Txn].
func (*rehearsal) Unref(store.Ref) {}

// Ring implements [store.Txn].
func (*rehearsal) Ring(store.Bell) {}

// certain returns the part of a missing span that the request is sure to need.
func (m *missing) certain() span {
	return span{m.col, point(m.col, m.lo).interval, m.write}
}
