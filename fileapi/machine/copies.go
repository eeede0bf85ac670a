package machine

import (
	"bytes"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Nearly every command reads a few rows under the root that seldom change: the shared rows. Another range
// takes a copy of one when a command first needs it. The root lists the copies, and a command that
// changes a shared row changes them too, atomically. So a copy is never stale, and a snapshot is of one instant.

// projections are the shared columns. Each returns what a copy has of a row; changes of the rest stay in the root's range.
var projections = map[store.Col]func(row []byte) ([]byte, error){
	colNewest: nil, colTrashTime: nil, colCompaction: nil, colHorizon: nil,
	colSession: projection(func(r *sessionRec) { *r = sessionRec{over: r.over, protected: r.protected} }),
	colFS:      projection(func(r *fsRec) { *r = fsRec{ended: r.ended} }),
}

func projection[T any, P interface {
	*T
	wirer
}](reduce func(P)) func([]byte) ([]byte, error) {
	return func(row []byte) ([]byte, error) {
		r := P(new(T))
		err := decodeRow(row, r, "shared row")
		reduce(r)
		return encode(r), err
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
type copiesRec struct{ keys []Ino }

func (r *copiesRec) wire(c *wire.Coder) {
	wire.List(c, &r.keys, 1<<20, func(n *Ino) { wire.Uvarint(c, n) })
}

func copySuffix(col store.Col, suffix []byte) []byte { return append([]byte{byte(col)}, suffix...) }

// loadShared reads the fields of a shared row that its copies have. It returns nil if there is none.
func loadShared[T any, P interface {
	*T
	wirer
}](v view, col store.Col, suffix []byte, what string) (*T, error) {
	if v.local(Root) {
		return load[T, P](v, col, Root, suffix, what)
	}
	row, err := v.copyOf(col, suffix)
	if err != nil || len(row) == 0 {
		return nil, err
	}
	rec := new(T)
	return rec, decodeRow(row, P(rec), what)
}

// copyOf returns this range's copy of a shared row, which is empty if the row is not there.
func (v view) copyOf(col store.Col, suffix []byte) ([]byte, error) {
	here, name := inoOf(v.ranges.RangeKey()), copySuffix(col, suffix)
	if r, err := load[valueRec](v, colCopy, here, name, "copy row"); err != nil {
		return nil, err
	} else if r != nil {
		return r.value, nil
	}
	row, ok, err := v.ranges.Get(col, Root.Key(), suffix)
	if err != nil || !v.ranges.Command() || !ok && col == colSession { // nothing would remove the copy of a session that has gone
		return row, err
	}
	if row, err = project(col, row); err != nil {
		return nil, err
	}
	l, err := v.copies(name)
	if !slices.Contains(l.keys, here) {
		l.keys = append(l.keys, here)
	}
	v.ranges.Put(colCopies, Root.Key(), name, encode(l))
	v.ranges.Put(colCopy, here.Key(), name, encode(&valueRec{row}))
	return row, err
}

func (v view) copies(name []byte) (*copiesRec, error) {
	l, err := load[copiesRec](v, colCopies, Root, name, "copies row")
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
	was, _, err := c.ranges.Get(col, Root.Key(), suffix)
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
			c.ranges.Delete(colCopy, key.Key(), name)
		} else {
			c.ranges.Put(colCopy, key.Key(), name, encode(&valueRec{row}))
		}
	}
	if row == nil && len(l.keys) > 0 {
		c.ranges.Delete(colCopies, Root.Key(), name)
	}
	return err
}

// alive checks that a session is not over.
func (v view) alive(id SessionID) error {
	over, err := v.isOver(id)
	if err == nil && (over || v.retiredSession(id)) {
		err = sessionOver(id)
	}
	return err
}

// usable checks that the filesystem has been made, and not ended.
func (c *change) usable() error {
	if c.local(Root) {
		_, err := c.filesystem()
		return err
	}
	f, err := loadShared[fsRec](c.view, colFS, nil, "filesystem row")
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
