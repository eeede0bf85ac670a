package fsm

import (
	"bytes"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Nearly every command reads a few rows under the root that seldom change: the shared rows. Another range
// takes a copy of one when a command first needs it. The root lists the copies, and a command that
// changes a shared row changes them too, atomically. So a copy is never stale, and a snapshot is of one instant.

// projections are the shared columns. Each returns what a copy has of a row; changes of the rest stay in the root's range.
var projections = map[store.Col]func(row []byte) ([]byte, error){
	machine.ColNewest: nil, machine.ColTrashTime: nil, machine.ColCompaction: nil, machine.ColOrphanEpoch: nil,
	machine.ColSession: projection(func(r *sessionRec) { *r = sessionRec{over: r.over, protected: r.protected} }),
	machine.ColFS:      projection(func(r *fsRec) { *r = fsRec{ended: r.ended} }),
}

func projection[T any, P interface {
	*T
	machine.Wirer
}](reduce func(P)) func([]byte) ([]byte, error) {
	return func(row []byte) ([]byte, error) {
		r := P(new(T))
		err := machine.DecodeRow(row, r, "shared row")
		reduce(r)
		return machine.Encode(r), err
	}
}

func project(col store.Col, row []byte) ([]byte, error) {
	if f := projections[col]; f != nil && row != nil {
		return f(row)
	}
	return row, nil
}

// copiesRec lists the keys under which ranges have a copy of a shared row.
//
// Format 1: u8 format | uvarint keys, each a uvarint.
type copiesRec struct{ keys []machine.Ino }

func (r *copiesRec) Wire(c *wire.Coder) {
	wire.List(c, &r.keys, 1<<20, func(n *machine.Ino) { wire.Uvarint(c, n) })
}

func copySuffix(col store.Col, suffix []byte) []byte { return append([]byte{byte(col)}, suffix...) }

// loadShared reads the fields of a shared row that its copies have. It returns nil if there is none.
func loadShared[T any, P interface {
	*T
	machine.Wirer
}](v view, col store.Col, suffix []byte, what string) (*T, error) {
	if v.local(machine.Root) {
		return load[T, P](v, col, machine.Root, suffix, what)
	}
	row, err := v.copyOf(col, suffix)
	if err != nil || len(row) == 0 {
		return nil, err
	}
	rec := new(T)
	return rec, machine.DecodeRow(row, P(rec), what)
}

// copyOf returns this range's copy of a shared row, which is empty if the row is not there.
func (v view) copyOf(col store.Col, suffix []byte) ([]byte, error) {
	here := machine.InoOf(v.ranges.RangeKey())
	name := copySuffix(col, suffix)
	if r, err := load[machine.ValueRec](v, machine.ColCopy, here, name, "copy row"); err != nil {
		return nil, err
	} else if r != nil {
		return r.Value, nil
	}
	row, ok, err := v.ranges.Get(col, machine.Root.Key(), suffix)
	if err != nil || !v.ranges.Command() || !ok && col == machine.ColSession { // nothing would remove the copy of a session that has gone
		return row, err
	}
	row, err = project(col, row)
	if err != nil {
		return nil, err
	}
	l, err := v.copies(name)
	if !slices.Contains(l.keys, here) {
		l.keys = append(l.keys, here)
	}
	v.ranges.Put(machine.ColCopies, machine.Root.Key(), name, machine.Encode(l))
	v.ranges.Put(machine.ColCopy, here.Key(), name, machine.Encode(&machine.ValueRec{Value: row}))
	return row, err
}

func (v view) copies(name []byte) (*copiesRec, error) {
	l, err := load[copiesRec](v, machine.ColCopies, machine.Root, name, "copies row")
	if l == nil {
		l = &copiesRec{}
	}
	return l, err
}

// updateCopies is called before a row is written, or with nil deleted.
func (c *change) updateCopies(col store.Col, suffix, row []byte) error {
	if _, shared := projections[col]; c.ranges == nil || !shared {
		return nil
	}
	was, _, err := c.ranges.Get(col, machine.Root.Key(), suffix)
	if err == nil {
		was, err = project(col, was)
	}
	if err == nil {
		row, err = project(col, row)
	}
	if err != nil || bytes.Equal(was, row) {
		return err
	}
	name := copySuffix(col, suffix)
	l, err := c.copies(name)
	for _, key := range l.keys {
		if row == nil {
			c.ranges.Delete(machine.ColCopy, key.Key(), name)
		} else {
			c.ranges.Put(machine.ColCopy, key.Key(), name, machine.Encode(&machine.ValueRec{Value: row}))
		}
	}
	if row == nil && len(l.keys) > 0 {
		c.ranges.Delete(machine.ColCopies, machine.Root.Key(), name)
	}
	return err
}

// alive checks that a session is not over.
func (v view) alive(id machine.SessionID) error {
	over, err := v.isOver(id)
	if err == nil && (over || v.retiredSession(id)) {
		err = sessionOver(id)
	}
	return err
}

// usable checks that the filesystem has been made, and not ended.
func (c *change) usable() error {
	if c.local(machine.Root) {
		_, err := c.filesystem()
		return err
	}
	f, err := loadShared[fsRec](c.view, machine.ColFS, nil, "filesystem row")
	switch {
	case err != nil:
		return err
	case f == nil:
		return notMade()
	case f.ended:
		return deleted()
	}
	return nil
}
