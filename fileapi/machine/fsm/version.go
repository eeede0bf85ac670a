package fsm

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// A row has versions: it came to be behind one snapshot, its birth, and goes before the
// command that changes it behind another. So a version is true for the snapshots in
// (birth, death], and no two of a row share one. The present version is where it always
// was; those that a snapshot needs are moved to ColOld by the command that changes the row.

// newestRec is what commands know of snapshots.
//
// Format 1: u8 format | uvarint last number given, newest snapshot that is there, 0: none |
// uvarint slot to be tried next; with a base, bit 32 of that is set | uvarint base | u8 replica.
type newestRec struct {
	last, newest machine.SnapshotID
	slot         uint32
	// base is the snapshot since which ColKept has every row that was changed, made or
	// removed; 0: only those that snapshots need.
	base machine.SnapshotID
	// replica says that all see what base has, and that only a replication changes rows.
	replica bool
}

func (r *newestRec) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.last)
	wire.Uvarint(c, &r.newest)
	slot := uint64(r.slot)
	if r.base != 0 {
		slot |= hasBase
	}
	wire.Upto(c, &slot, 2*hasBase-1)
	r.slot = uint32(slot)
	if slot&hasBase != 0 {
		wire.Uvarint(c, &r.base)
		c.Bool(&r.replica)
	}
}

const hasBase = 1 << 32

func (v view) snapshots() (*newestRec, error) {
	r, err := loadShared[newestRec](v, machine.ColNewest, nil, "newest snapshot's row")
	if r == nil {
		r = &newestRec{}
	}
	return r, err
}

// snapshots returns what the command has to know of snapshots.
func (c *change) snapshots() (r *newestRec, err error) {
	if c.newest == nil {
		c.newest, err = c.view.snapshots()
	}
	return c.newest, err
}

// versioned reports whether snapshots have the rows of a column.
func versioned(col store.Col) bool {
	switch col {
	case machine.ColInode, machine.ColEntry, machine.ColOrder, machine.ColChunk, machine.ColInline, machine.ColXattr, machine.ColParent:
		return true
	}
	return false
}

// bornOf returns the newest snapshot that a row is younger than, 0 if there was none.
func bornOf(row []byte) machine.SnapshotID {
	if len(row) < 2 || row[0] != machine.FormatV2 {
		return 0
	}
	born, _ := binary.Uvarint(row[1:])
	return machine.SnapshotID(born)
}

// maxSnapshot keeps the first byte of a number zero. It ends the names before it in suffixes
// of ColOld, which so have the order of the names.
const maxSnapshot = 1<<56 - 1

func oldSuffix(col store.Col, suffix []byte, s machine.SnapshotID) []byte {
	b := make([]byte, 0, 9+len(suffix))
	return binary.BigEndian.AppendUint64(append(append(b, byte(col)), suffix...), uint64(s))
}

func keptSuffix(s machine.SnapshotID, n machine.Ino, col store.Col, suffix []byte) []byte {
	return append(append(machine.BE64(uint64(s), uint64(n)), byte(col)), suffix...)
}

// keeps reports whether the newest snapshot needs the version that a row has now.
func (c *change) keeps(col store.Col, n machine.Ino, suffix []byte) (bool, error) {
	s, err := c.snapshots()
	if err != nil || s.newest == 0 {
		return false, err
	}
	old, ok, err := c.tx.Get(col, n.Key(), suffix)
	return ok && bornOf(old) < s.newest, err
}

// keep moves the version that r is to replace to ColOld, if the newest snapshot needs it,
// and returns the birth of the next one.
func (c *change) keep(r *row) (born machine.SnapshotID, err error) {
	s, err := c.snapshots()
	if err != nil || s.newest == 0 {
		return 0, err
	}
	old, ok, err := c.tx.Get(r.col, r.n.Key(), r.suffix)
	if err == nil && !ok && s.base > 0 && r.value != nil {
		c.tx.Put(machine.ColKept, c.layout.Region(r.n).Key(), keptSuffix(s.newest, r.n, r.col, r.suffix), []byte{machine.FormatV1})
	}
	if err != nil || !ok {
		return s.newest, err
	}
	if born = bornOf(old); r.same {
		return born, nil
	}
	if born < s.newest {
		c.putOld(r.n, r.col, r.suffix, s.newest, old)
	}
	return s.newest, nil
}

// putOld stores a version that is true up to a snapshot.
func (c *change) putOld(n machine.Ino, col store.Col, suffix []byte, s machine.SnapshotID, version []byte) {
	c.tx.Put(machine.ColOld, n.Key(), oldSuffix(col, suffix, s), version)
	c.tx.Put(machine.ColKept, c.layout.Region(n).Key(), keptSuffix(s, n, col, suffix), []byte{machine.FormatV1})
}
