package fsm

import (
	"bytes"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// forgetSnapshot takes a step in removing what only deleted snapshots held, and reports
// whether there are more. Each version that the snapshot had goes to the one before it, if
// that is older than its death and younger than its birth, and else for good.
func (c *change) forgetSnapshot() (more bool, err error) {
	first, gone, err := c.forgettableSnapshot(0)
	if err != nil || gone == nil {
		return false, err
	}
	rest, err := c.passVersions(gone.id)
	if err == nil && !rest {
		c.dropSnapshot(first, gone)
	}
	return true, err
}

// forgettableSnapshot returns a snapshot that can be forgotten and its first slot: the one with a number, or with 0 any.
func (c *change) forgettableSnapshot(id machine.SnapshotID) (first uint32, gone *snapshotRec, err error) {
	s, err := c.snapshots()
	if err != nil || s.last == 0 {
		return 0, nil, err
	}
	err = c.eachSnapshot(func(slot uint32, r *snapshotRec) (bool, error) {
		if s.forgettable(r) && (id == 0 || r.id == id) {
			gone, first = r, slot
		}
		return gone != nil, nil
	})
	return first, gone, err
}

// passVersions takes a step in passing on a deleted snapshot's versions in this range, and reports whether there are more.
func (c *change) passVersions(gone machine.SnapshotID) (rest bool, err error) {
	heir, err := c.before(gone)
	if err != nil {
		return false, err
	}
	work := 0
	err = c.eachIndexedHere(machine.ColKept, machine.BE64(uint64(gone)), func(suffix, _ []byte) (bool, error) {
		if machine.SnapshotID(suffix64(suffix, 0)) != gone {
			return true, nil
		}
		if rest = work >= stepKept; rest {
			return true, nil
		}
		suffix = bytes.Clone(suffix)
		n, err := c.pass(gone, heir, machine.InoOf(suffix[8:]), store.Col(suffix[16]), suffix[17:])
		work += n
		return false, err
	})
	return rest, err
}

func (c *change) dropSnapshot(first uint32, gone *snapshotRec) {
	for high := range gone.slots {
		c.delete(machine.ColSnapshot, machine.Root, slotRow(first, high))
	}
}

// forgettable reports whether a snapshot is deleted and no replication needs it; see follow.go.
func (r *newestRec) forgettable(s *snapshotRec) bool {
	return s.deleted && (r.base == 0 || s.id <= r.base)
}

// pass takes a version from a snapshot and gives it to another, if that has it too. It
// returns how much work that was.
func (c *change) pass(from, to machine.SnapshotID, n machine.Ino, col store.Col, suffix []byte) (work int, err error) {
	at := oldSuffix(col, suffix, from)
	old, ok, err := c.rd.Get(machine.ColOld, n.Key(), at)
	if err != nil {
		return 0, err
	}
	work = 1
	if !ok { // the row came behind the snapshot
		c.delete(machine.ColKept, c.layout.Region(n), keptSuffix(from, n, col, suffix))
		return work, nil
	}
	if bornOf(old) < to {
		c.putOld(n, col, suffix, to, old)
	} else if col == machine.ColChunk {
		r := &chunkRec{}
		if err := machine.DecodeRow(old, r, "chunk row"); err != nil {
			return 0, err
		}
		c.data.count(machine.Place{Ino: n, Chunk: suffix32(suffix)}, r, -1)
		work += len(r.extents) / machine.FewExtents
	}
	c.delete(machine.ColOld, n, at)
	c.delete(machine.ColKept, c.layout.Region(n), keptSuffix(from, n, col, suffix))
	return work, nil
}
