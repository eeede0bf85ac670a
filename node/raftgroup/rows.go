package raftgroup

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// groupRows are a group's rows in a Pebble reader.
type groupRows struct {
	r    pebble.Reader
	id   GroupID
	gaps gapView // of r, and of no other reader
}

// get returns the value and, if it was found, what must be closed when it is
// used no more.
func (g groupRows) get(key []byte) (value []byte, done func() error, err error) {
	if len(key) == 0 || hostColumn(key[0]) {
		return nil, nil, nil
	}
	v, closer, err := g.r.Get(rowKey(g.id, key))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil, nil
	} else if err != nil {
		return nil, nil, fmt.Errorf("read row: %w", explainDamage(err))
	}
	return v, closer.Close, nil
}

func (g groupRows) iter(lower, upper []byte) (*Iterator, error) {
	lo, hi := clip(g.id, lower, upper)
	it, err := g.r.NewIter(&pebble.IterOptions{LowerBound: lo, UpperBound: hi})
	if err != nil {
		return nil, fmt.Errorf("read rows: %w", explainDamage(err))
	}
	return &Iterator{it: it, id: g.id, lower: lo, upper: hi, gaps: g.gaps, from: lo}, nil
}

// Iterator walks rows in key order. It starts before the first row. Close it.
type Iterator struct {
	it      *pebble.Iterator
	id      GroupID
	started bool
	onClose func()

	lower, upper []byte
	gaps         gapView
	ahead        *gap   // the first gap that the iterator has not passed; nil if there is none
	origin       []byte // the first key that the current move may stop at

	from   []byte // the first key that it may have walked
	purger *Host  // of a query: compacts the keys if most were dead
}

// Next moves to the next row and reports whether there is one.
func (i *Iterator) Next() bool {
	if !i.started {
		return i.SeekGE(nil)
	}
	if !i.it.Valid() {
		return false
	}
	i.origin = append(append(i.origin[:0], i.it.Key()...), 0)
	return i.move(true)
}

// SeekGE moves to the first row at or behind key, within the bounds, and
// reports whether there is one.
func (i *Iterator) SeekGE(key []byte) bool {
	i.origin = append(appendGroup(i.origin[:0], i.id), key...)
	if bytes.Compare(i.origin, i.lower) < 0 {
		i.origin = append(i.origin[:0], i.lower...)
	} else if !i.started {
		i.from = bytes.Clone(i.origin)
	}
	i.started = true
	i.ahead = i.gaps.after(i.origin)
	return i.move(false)
}

// move goes to the first row at or after origin, and records a long run of dead entries on the way.
// adjacent says that the current row is the last key before origin.
func (i *Iterator) move(adjacent bool) bool {
	before := i.entries()
	valid := i.jump(adjacent)
	dead := i.entries() - before
	if dead >= minGap && i.it.Error() == nil {
		end := i.upper
		if valid {
			end = i.it.Key()
		}
		i.gaps.record(i.origin, end, dead)
	}
	if valid && i.it.Key()[prefixLen] == colDedupe { // the host's rows
		return i.SeekGE([]byte{colDedupe + 1})
	}
	return valid
}

// jump lets Pebble step up to each gap, and seeks past it.
func (i *Iterator) jump(adjacent bool) bool {
	for at := i.origin; ; {
		if i.ahead != nil && bytes.Compare(i.ahead.hi, at) <= 0 { // Pebble may step past a limit
			i.ahead = i.gaps.after(at)
		}
		var limit []byte
		if i.ahead != nil && bytes.Compare(i.ahead.lo, i.upper) < 0 {
			limit = i.ahead.lo
		}
		state := pebble.IterAtLimit
		switch {
		case limit != nil && bytes.Compare(limit, at) <= 0: // inside the gap
		case adjacent:
			state = i.it.NextWithLimit(limit)
		default:
			state = i.it.SeekGEWithLimit(at, limit)
		}
		if state != pebble.IterAtLimit {
			return state == pebble.IterValid
		}
		i.ahead.used.Store(i.gaps.since)
		at, adjacent = i.ahead.hi, false
		i.ahead = i.gaps.after(at)
	}
}

// entries returns how many of Pebble's entries, live or dead, the iterator has looked at.
func (i *Iterator) entries() int { return int(i.it.Stats().InternalStats.PointCount) }

// Key returns the current row's key, valid until the iterator moves.
func (i *Iterator) Key() []byte { return i.it.Key()[4:] }

// Value returns the current row's value, valid until the iterator moves.
func (i *Iterator) Value() []byte { return i.it.Value() }

// Close releases the iterator and returns the error, if any, that ended it
// early.
func (i *Iterator) Close() error {
	if i.it == nil {
		return nil
	}
	if i.purger != nil {
		i.purger.purgeIfWasteful(i)
	}
	err := explainDamage(i.it.Close())
	i.it = nil
	if i.onClose != nil {
		i.onClose()
	}
	return err
}

// storedRows are the rows as they are now, for Applier.Restored. Values are
// copied.
type storedRows struct{ groupRows }

// Get implements Rows.
func (s storedRows) Get(key []byte) ([]byte, bool, error) {
	v, done, err := s.get(key)
	if done == nil {
		return nil, false, err
	}
	defer done()
	return append([]byte{}, v...), true, nil
}

// Iter implements Rows.
func (s storedRows) Iter(lower, upper []byte) (*Iterator, error) { return s.iter(lower, upper) }
