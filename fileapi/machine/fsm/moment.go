package fsm

import (
	"bytes"
	"encoding/binary"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// moment reads the rows as they were when a snapshot was taken. Columns that have no
// versions are as they are now.
type moment struct {
	store.Reader
	at machine.SnapshotID
}

// Get implements [store.Reader].
func (m *moment) Get(col store.Col, key, suffix []byte) ([]byte, bool, error) {
	b, ok, err := m.Reader.Get(col, key, suffix)
	if err != nil || !versioned(col) || ok && bornOf(b) < m.at {
		return b, ok, err
	}
	it, err := m.Reader.Iter(machine.ColOld, key, (machine.InoOf(key) + 1).Key())
	if err != nil {
		return nil, false, err
	}
	want := oldSuffix(col, suffix, m.at)
	name := want[:len(want)-8]
	ok = it.SeekGE(key, want) && len(it.Suffix()) == len(want) && bytes.HasPrefix(it.Suffix(), name) && bornOf(it.Value()) < m.at
	if ok {
		b = bytes.Clone(it.Value())
	}
	return b, ok, it.Close()
}

// Iter implements [store.Reader], for the rows of one inode.
func (m *moment) Iter(col store.Col, lower, upper []byte) (store.Iterator, error) {
	now, err := m.Reader.Iter(col, lower, upper)
	if err != nil || !versioned(col) {
		return now, err
	}
	old, err := m.Reader.Iter(machine.ColOld, lower, upper)
	if err != nil {
		_ = now.Close() // nothing was read
		return nil, err
	}
	return &merged{Iterator: now, lower: lower, old: oldRows{old, col, m.at}}, nil
}

// merged walks the present rows that a snapshot has, and the old ones. No row is both.
type merged struct {
	store.Iterator // the present rows
	old            oldRows
	lower          []byte
	now, was       bool // there is a present row, an old one
	begun          bool
}

// SeekGE implements [store.Iterator].
func (m *merged) SeekGE(key, suffix []byte) bool {
	m.begun = true
	m.now = m.present(m.Iterator.SeekGE(key, suffix))
	m.was = m.old.seek(key, suffix)
	return m.now || m.was
}

// present goes on to the next present row that the snapshot has.
func (m *merged) present(ok bool) bool {
	for ok && bornOf(m.Iterator.Value()) >= m.old.at {
		ok = m.Iterator.Next()
	}
	return ok
}

// Next implements [store.Iterator].
func (m *merged) Next() bool {
	switch {
	case !m.begun:
		return m.SeekGE(m.lower, nil)
	case m.isOld():
		m.was = m.old.next()
	case m.now:
		m.now = m.present(m.Iterator.Next())
	}
	return m.now || m.was
}

// isOld reports whether the old row comes first.
func (m *merged) isOld() bool {
	return m.was && (!m.now || bytes.Compare(m.old.suffix(), m.Iterator.Suffix()) < 0)
}

// Suffix implements [store.Iterator].
func (m *merged) Suffix() []byte {
	if m.isOld() {
		return m.old.suffix()
	}
	return m.Iterator.Suffix()
}

// Value implements [store.Iterator].
func (m *merged) Value() []byte {
	if m.isOld() {
		return m.old.Value()
	}
	return m.Iterator.Value()
}

// Key implements [store.Iterator].
func (m *merged) Key() []byte {
	if m.isOld() {
		return m.old.Key()
	}
	return m.Iterator.Key()
}

// Close implements [store.Iterator].
func (m *merged) Close() error {
	err := m.Iterator.Close()
	if oerr := m.old.Close(); err == nil {
		err = oerr
	}
	return err
}

// oldRows walks the versions in ColOld that a snapshot has of one inode's rows in a column.
type oldRows struct {
	store.Iterator
	col store.Col
	at  machine.SnapshotID
}

// suffix returns that of the row whose version this is.
func (o *oldRows) suffix() []byte {
	s := o.Suffix()
	return s[1 : len(s)-8]
}

func (o *oldRows) seek(key, suffix []byte) bool {
	return o.settle(o.SeekGE(key, append([]byte{byte(o.col)}, suffix...)))
}

func (o *oldRows) next() bool { return o.settle(o.Next()) }

// settle goes on to the next version that the snapshot has. It takes two steps for a row,
// however many versions there are.
func (o *oldRows) settle(ok bool) bool {
	for ok && store.Col(o.Suffix()[0]) == o.col {
		s := o.Suffix()
		last := machine.SnapshotID(binary.BigEndian.Uint64(s[len(s)-8:]))
		to := o.at
		if last >= o.at {
			if bornOf(o.Value()) < o.at {
				return true
			}
			to = maxSnapshot
		}
		ok = o.SeekGE(bytes.Clone(o.Key()), oldSuffix(o.col, o.suffix(), to))
	}
	return false
}
