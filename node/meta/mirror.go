package meta

import (
	"bytes"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/node/leader"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/store"
)

// mirror holds in memory what every command and every query looks at: the
// group's ranges, and the rows of the machines' pinned columns.
//
// It is a function of the rows and of the commands that were applied. Raft's FSM
// goroutine changes it, when a command succeeded and before its rows become
// visible; anybody reads it. So it is never older than a snapshot of the rows
// that was taken before it was read. It may be newer by commands that are
// committed and concurrent with the query: then the query comes after them as
// far as pinned rows go, and cannot see more of what they did. That does not hold
// for a range that has just arrived, so queries watch reshapes.
type mirror struct {
	cols  [kinds]uint64            // the pinned columns of each kind of namespace, a bit each
	state atomic.Pointer[sync.Map] // *mirrored, by store.NS
	// reshapes grows when ranges change, and is odd until the rows show that.
	reshapes atomic.Uint64
}

// mirrored is one state of a namespace. It does not change.
type mirrored struct {
	version uint64            // of the root's directory; 0: the group has never had the namespace
	ranges  []*rangeRow       // in order
	pinned  map[string][]byte // by row key
}

var nothing mirrored

// kinds is how many kinds of namespaces there are.
const kinds = store.KindTable + 1

// of returns the state of a namespace.
func (m *mirror) of(ns store.NS) *mirrored {
	if s, ok := m.state.Load().Load(ns); ok {
		return s.(*mirrored)
	}
	return &nothing
}

// all iterates over the namespaces.
func (m *mirror) all(yield func(store.NS, *mirrored) bool) {
	m.state.Load().Range(func(ns, s any) bool { return yield(ns.(store.NS), s.(*mirrored)) })
}

// pin is a change of a pinned row; a nil value deletes it.
type pin struct{ key, value []byte }

// newMirror returns the mirror of a group without rows.
func newMirror(machines map[store.Kind]store.Machine) *mirror {
	m := &mirror{}
	for _, x := range machines {
		if p, ok := x.(store.Pinner); ok {
			for _, col := range p.Pinned() {
				m.cols[x.Kind()] |= 1 << col
			}
		}
	}
	m.state.Store(new(sync.Map))
	return m
}

// pins reports whether a namespace's rows of col are here. Machines give the same number to different columns.
func (m *mirror) pins(ns store.NS, col store.Col) bool { return m.cols[ns.Kind()]>>col&1 == 1 }

// load reads everything from the rows.
func (m *mirror) load(rows raftgroup.Rows) error {
	all := map[store.NS]*mirrored{}
	err := eachRow(rows, colRange, func(key, value []byte) error {
		r, err := decodeRange(value)
		if err == nil {
			all[r.ns] = &mirrored{version: 1, ranges: []*rangeRow{r}}
		}
		return err
	})
	if err == nil {
		err = eachRow(rows, colLayout, func(_, value []byte) error {
			l, err := decodeLayout(value)
			if err == nil {
				all[store.NS(l.Ns)] = &mirrored{version: l.Version, ranges: rangesOf(l)}
			}
			return err
		})
	}
	for kind := range m.cols {
		for col := firstCol; col <= lastCol && err == nil; col++ {
			first := store.MakeNS(store.Kind(kind), 0)
			if !m.pins(first, col) {
				continue
			}
			lower, upper := appendPrefix(nil, col, first), appendPrefix(nil, col, store.MakeNS(store.Kind(kind), math.MaxUint64))
			err = eachRowBetween(rows, lower, upper, func(key, value []byte) error {
				s := all[store.NS(be64(key[1:9]))]
				if s == nil {
					return store.Errorf(store.KindCorrupt, "load ranges", "row % x is in none", key)
				}
				if s.pinned == nil {
					s.pinned = map[string][]byte{}
				}
				s.pinned[string(key)] = bytes.Clone(value)
				return nil
			})
		}
	}
	if err != nil {
		return err
	}
	state := new(sync.Map)
	for ns, s := range all {
		state.Store(ns, s)
	}
	m.reshapes.Or(1)
	m.state.Store(state)
	m.reshapes.Add(1)
	return nil
}

// eachRow calls f for every row of a column.
func eachRow(rows raftgroup.Rows, col byte, f func(key, value []byte) error) error {
	return eachRowBetween(rows, []byte{col}, []byte{col + 1}, f)
}

func eachRowBetween(rows raftgroup.Rows, lower, upper []byte, f func(key, value []byte) error) error {
	it, err := rows.Iter(lower, upper)
	if err != nil {
		return err
	}
	defer it.Close()
	for it.Next() {
		if err := f(it.Key(), it.Value()); err != nil {
			return err
		}
	}
	return it.Close()
}

// set replaces the ranges of a namespace. Those that have not changed keep their identity.
func (m *mirror) set(ns store.NS, version uint64, ranges []*rangeRow) {
	old := m.of(ns)
	for i, r := range ranges {
		if was := old.find(r.start); was != nil && was.equal(r) {
			ranges[i] = was
		}
	}
	m.state.Load().Store(ns, &mirrored{version: version, ranges: ranges, pinned: old.pinned})
}

// change changes pinned rows.
func (m *mirror) change(ns store.NS, pins []pin) {
	if len(pins) == 0 {
		return
	}
	s := *m.of(ns)
	pinned := map[string][]byte{}
	maps.Copy(pinned, s.pinned)
	for _, p := range pins {
		if p.value == nil {
			delete(pinned, string(p.key))
		} else {
			pinned[string(p.key)] = p.value
		}
	}
	if s.pinned = pinned; len(pinned) == 0 {
		s.pinned = nil
	}
	m.state.Load().Store(ns, &s)
}

// find returns the range that has a key, in whatever state, or nil.
func (s *mirrored) find(key []byte) *rangeRow {
	i, exact := slices.BinarySearchFunc(s.ranges, key, func(r *rangeRow, key []byte) int { return bytes.Compare(r.start, key) })
	if !exact {
		i--
	}
	if i < 0 || !s.ranges[i].contains(key) {
		return nil
	}
	return s.ranges[i]
}

// rangeOf returns the range that holds a key, if this group serves it (invariant 5).
func (s *mirrored) rangeOf(key []byte) (*rangeRow, error) {
	switch r := s.find(key); {
	case s.version == 0:
		return nil, moved(reasonUnknownRange, "the namespace is not here")
	case r == nil || r.state != serving:
		return nil, moved(leader.ReasonAgain, "the range of key %q is moving to another metadata group", key)
	default:
		return r, nil
	}
}
