package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func readOnly(n machine.Ino) error {
	return machine.Refuse(store.KindDenied, machine.ReasonReadOnly, "%v", n)
}

// freeSlots returns the first of some slots in a row that no snapshot has.
func (c *change) freeSlots(s *newestRec, want uint32) (first uint32, err error) {
	free := uint32(0)
	for range machine.Slots {
		taken, err := load[snapshotRec](c.view, machine.ColSnapshot, machine.Root, machine.Be32(s.slot), "snapshot row")
		if err != nil {
			return 0, err
		}
		s.slot = (s.slot + 1) & machine.SlotMask
		if free++; taken != nil {
			free = 0
		}
		if free == want {
			return (s.slot - want) & machine.SlotMask, nil
		}
	}
	return 0, tooManySnapshots()
}

// slotRow returns the suffix of a snapshot's row. One without a name has a single row behind all
// slots, since nobody has inodes of it.
func slotRow(first, high uint32) []byte {
	if first >= machine.Slots {
		return machine.Be32(first)
	}
	return machine.Be32((first + high) & machine.SlotMask)
}

// unnamed returns where the row of a snapshot without a name is.
func unnamed(id machine.SnapshotID) uint32 { return machine.Slots + uint32(id) }

// putSnapshot stores a snapshot under its slots.
func (c *change) putSnapshot(first uint32, r *snapshotRec) {
	for high := range r.slots {
		x := *r
		x.high = high
		c.put(machine.ColSnapshot, machine.Root, slotRow(first, high), &x)
	}
}

// era is a snapshot that a query is about.
type era struct {
	id    machine.SnapshotID
	first uint32 // of its slots
}

// ino returns the number that an inode of the snapshot has for clients.
func (e *era) ino(n machine.Ino) machine.Ino {
	return machine.PastBit | machine.Ino((e.first+n.High())&machine.SlotMask)<<machine.LowBits | n&machine.LowMask
}

// attr makes attributes those of an inode of the snapshot.
func (e *era) attr(a *machine.Attr) { a.Ino, a.Parent, a.Lent = e.ino(a.Ino), e.ino(a.Parent), false }

// era returns the snapshot that an inode belongs to, and the inode's number in it.
func (v view) era(n machine.Ino) (*era, machine.Ino, error) {
	slot := uint32(n>>machine.LowBits) & machine.SlotMask
	r, err := load[snapshotRec](v, machine.ColSnapshot, machine.Root, machine.Be32(slot), "snapshot row")
	if err != nil {
		return nil, 0, err
	}
	if r == nil || r.deleted {
		return nil, 0, stale(n)
	}
	return &era{r.id, (slot - r.high) & machine.SlotMask}, machine.Ino(r.high)<<machine.LowBits | n&machine.LowMask, nil
}

// as returns the rows as a snapshot has them.
func (v view) as(id machine.SnapshotID) view {
	if m, ok := v.rd.(*moment); ok {
		v.rd = m.Reader
	}
	v.rd = &moment{v.rd, id}
	return v
}

// source returns a regular file for reading its data, which may be in a snapshot.
func (c *change) source(n machine.Ino) (*inode, error) {
	if !n.Past() || n&machine.ListBit != 0 {
		return c.file(n)
	}
	e, real, err := c.era(n)
	if err != nil {
		return nil, err
	}
	r, err := c.as(e.id).inode(real)
	if err != nil {
		return nil, err
	}
	return &inode{InodeRec: *r, at: e.id}, r.Regular()
}

// about is a query of one inode, which may be in a snapshot.
type about interface{ Subject() *machine.Ino }

// answer answers a query, from the rows of a snapshot if that is what it asks, or if the
// filesystem is a replica.
func (v view) answer(x machine.Query) (machine.Wirer, error) {
	s, err := v.snapshots()
	if err != nil {
		return nil, err
	}
	if s.replica {
		v = v.as(s.base)
	}
	q, ok := x.(about)
	if a, writes := x.(*machine.AskAttr); writes && a.Want&machine.MayWrite != 0 && (a.Ino.Past() || s.replica) {
		return nil, readOnly(a.Ino)
	}
	if !ok || !q.Subject().Past() {
		return readQuery(x, v)
	}
	n := *q.Subject()
	if n&machine.ListBit != 0 {
		return v.list(x, n)
	}
	e, real, err := v.era(n)
	if err != nil {
		return nil, err
	}
	*q.Subject() = real
	r, err := readQuery(x, v.as(e.id))
	if err != nil {
		return nil, err
	}
	switch r := r.(type) {
	case *machine.Attr:
		e.attr(r)
	case *machine.Entries:
		for i := range r.List {
			x := &r.List[i]
			if x.Ino = e.ino(x.Ino); x.Attr != nil {
				e.attr(x.Attr)
			}
		}
	}
	return r, nil
}
