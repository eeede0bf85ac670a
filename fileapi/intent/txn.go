package intent

import (
	"bytes"
	"errors"

	"github.com/cairn-storage/cairn/store"
)

// maxSteps ends a request that follows a cycle, which rows of different instants can form.
const maxSteps = 1 << 24

// Txn gives a command or query the rows of a whole namespace. Once it lacks a row or meets a lock, the
// request fails for that reason, whatever the machine makes of the error.
type Txn struct {
	store.Reader           // of the home
	tx           store.Txn // the same; nil in a query
	p            *Protocol
	home         interval
	self         id
	intents      intents // in the home

	away      source
	locks     []span     // that the attempt has in other ranges
	wrote     func(span) // set in a rehearsal, which needs no locks
	changes   changes    // in other ranges
	firstTime store.Time

	steps int
	err   error
}

var _ store.Txn = (*Txn)(nil)

func (p *Protocol) newTxn(rd store.Reader, tx store.Txn, self id, away source) (*Txn, error) {
	l, err := p.intents(rd, p.rangeKey(rd))
	return &Txn{Reader: rd, tx: tx, p: p, home: rangeOf(rd), self: self, intents: l, away: away}, err
}

func (t *Txn) run(at store.Time, cmd []byte) ([]byte, error) {
	reply, err := t.p.Run(t, at, cmd)
	return t.result(at, reply, err)
}

func (t *Txn) result(at store.Time, reply []byte, err error) ([]byte, error) {
	if t.err == nil {
		return reply, err
	}
	var m *missing
	if errors.As(t.err, &m) {
		return nil, conflict(reasonMissing, &missing{m.span, at})
	}
	return nil, t.err
}

// fail keeps the first error, and returns it.
func (t *Txn) fail(err error) error {
	if t.err == nil {
		t.err = err
	}
	return t.err
}

// Local reports whether a key is in the range in which the request runs.
func (t *Txn) Local(key []byte) bool { return t.home.has(string(key)) }

// RangeKey returns the key of the rows that this range has for itself.
func (t *Txn) RangeKey() []byte { return t.p.rangeKey(t.Reader) }

// Command reports whether rows may be written.
func (t *Txn) Command() bool { return t.tx != nil }

// FirstTime returns the time of the group that has [Protocol.FirstKey], if the command has read a row there from
// another range. Times that are stored in such rows must not be compared with another group's.
func (t *Txn) FirstTime() store.Time { return t.firstTime }

// Leaderless is for [store.Leaderless].
func (t *Txn) Leaderless() bool { return store.Leaderless(t.Reader) }

// Step counts a step along rows that refer to each other, and fails if the request should stop.
func (t *Txn) Step() error {
	t.steps++
	if t.steps > maxSteps {
		return t.fail(aborted())
	}
	return t.err
}

// Get implements [store.Reader].
func (t *Txn) Get(col store.Col, key, suffix []byte) ([]byte, bool, error) {
	if err := t.Step(); err != nil {
		return nil, false, err
	}
	if t.Local(key) {
		if len(t.intents) > 0 && t.fail(t.p.check(t.intents, t.self, point(col, address(key, suffix)))) != nil {
			return nil, false, t.err
		}
		return t.Reader.Get(col, key, suffix)
	}
	return t.changes.get(col, address(key, suffix), func(s span) (*row, error) {
		r, err := t.away.first(s)
		return r, t.fail(err)
	})
}

// Iter implements [store.Reader]. It does not stop at the end of the range.
func (t *Txn) Iter(col store.Col, lower, upper []byte) (store.Iterator, error) {
	if t.err != nil {
		return nil, t.err
	}
	s := span{col: col, interval: between(lower, upper)}
	if !t.home.overlaps(s.interval) {
		return &cursor{source: everywhere{Txn: t}, span: s}, nil
	}
	it, err := t.Reader.Iter(col, lower, upper)
	if err != nil || t.home.covers(s.interval) && t.p.check(t.intents, t.self, s) == nil {
		return it, err
	}
	return &cursor{source: everywhere{t, it}, span: s, release: it.Close}, nil
}

// everywhere is the rows of one column in all ranges.
type everywhere struct {
	*Txn
	local store.Iterator
}

// first implements [source].
func (e everywhere) first(s span) (r *row, err error) {
	for _, part := range []interval{{bottom, e.home.lo}, e.home, {e.home.hi, top}} {
		in := span{col: s.col, interval: s.and(part)}
		switch {
		case in.empty():
		case part != e.home:
			r, err = e.away.first(in)
		default:
			if e.local.SeekGE(keyOf(in.lo), []byte(in.lo[KeySize:])) {
				r = &row{address(e.local.Key(), e.local.Suffix()), e.local.Value()}
			}
			err = e.p.check(e.intents, e.self, passed(in, r))
		}
		if e.fail(err) != nil {
			return nil, e.err
		}
		if r != nil {
			break
		}
	}
	return r, nil
}

// Put implements [store.Txn].
func (t *Txn) Put(col store.Col, key, suffix, value []byte) {
	if t.write(col, key, suffix, value) {
		t.tx.Put(col, key, suffix, value)
	}
}

// Delete implements [store.Txn].
func (t *Txn) Delete(col store.Col, key, suffix []byte) {
	if t.write(col, key, suffix, nil) {
		t.tx.Delete(col, key, suffix)
	}
}

// write checks a change against the locks, and keeps it if it is for another range.
func (t *Txn) write(col store.Col, key, suffix, value []byte) (local bool) {
	local = t.Local(key)
	if local && len(t.intents) == 0 {
		return true
	}
	c := change{col, row{address(key, suffix), value}}
	switch {
	case local:
		return t.fail(t.p.check(t.intents, t.self, c.span())) == nil
	case t.wrote != nil:
		t.wrote(c.span())
	case !t.p.allows(t.locks, c.span()):
		_ = t.fail(&missing{span: c.span()}) // the command ends with it
	}
	t.changes.set(c)
	return false
}

// Ref implements [store.Txn], for a blob whose key is local.
func (t *Txn) Ref(blob store.BlobID) error { return t.tx.Ref(blob) }

// Unref implements [store.Txn], for a blob whose key is local. [Protocol.Write] sees to others.
func (t *Txn) Unref(ref store.Ref) { t.tx.Unref(ref) }

// Ring implements [store.Txn], for queries that wait in this range.
func (t *Txn) Ring(b store.Bell) { t.tx.Ring(b) }

// changes has the last change of each row, in the order of the first.
type changes struct {
	list  []change
	index map[span]int
}

func (l *changes) set(c change) {
	c.value = bytes.Clone(c.value)
	if i, ok := l.index[c.span()]; ok {
		l.list[i] = c
		return
	}
	if l.index == nil {
		l.index = map[span]int{}
	}
	l.index[c.span()], l.list = len(l.list), append(l.list, c)
}

// get returns a row as it was changed, or else as first has it.
func (l *changes) get(col store.Col, address string, first func(span) (*row, error)) ([]byte, bool, error) {
	if i, ok := l.index[change{col, row{address: address}}.span()]; ok {
		return l.list[i].value, l.list[i].value != nil, nil
	}
	r, err := first(point(col, address))
	if r == nil || err != nil {
		return nil, false, err
	}
	return r.value, true, nil
}
