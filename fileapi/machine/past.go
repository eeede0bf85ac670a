package machine

import (
	"github.com/cairn-storage/cairn/store"
)

// Inodes of snapshots have numbers of their own, so that a client can use them like others:
//
//	1 | 0 | slot u14 | low 48 bits of the inode's number	the inode as the snapshot has it
//	1 | 1 | the directory's number u62			the directory of its snapshots
//
// A snapshot has one slot, and one more for every 2^24 blocks of inode numbers that the
// filesystem had given out. Slots are taken in turn, so that a number means something else
// after 16,000 later snapshots at the earliest.
const (
	pastBit  Ino = 1 << 63
	listBit  Ino = 1 << 62
	lowBits      = 48
	slots        = 1 << 14
	lowMask  Ino = 1<<lowBits - 1
	slotMask     = slots - 1
)

// Past reports whether an inode is one of a snapshot, or the directory of snapshots. Nothing
// changes there: commands that would are refused with [ReasonReadOnly].
func (n Ino) Past() bool { return n&pastBit != 0 }

// SnapshotsOf returns a directory that has every snapshot by its name: in it is what the
// directory dir was. It is in no listing; a mount leads there.
func SnapshotsOf(dir Ino) Ino { return pastBit | listBit | dir }

// Present returns the number that an inode of a snapshot has outside it, given the snapshot's root.
func (n Ino) Present(root Ino) Ino { return Ino((n.high()-root.high())&slotMask)<<lowBits | n&lowMask }

func (n Ino) high() uint32 { return uint32(n >> lowBits) }

func readOnly(n Ino) error { return refuse(store.KindDenied, ReasonReadOnly, "%v", n) }

// freeSlots returns the first of some slots in a row that no snapshot has.
func (c *change) freeSlots(s *newestRec, want uint32) (first uint32, err error) {
	free := uint32(0)
	for range slots {
		taken, err := load[snapshotRec](c.view, colSnapshot, Root, be32(s.slot), "snapshot row")
		if err != nil {
			return 0, err
		}
		s.slot = (s.slot + 1) & slotMask
		if free++; taken != nil {
			free = 0
		}
		if free == want {
			return (s.slot - want) & slotMask, nil
		}
	}
	return 0, tooManySnapshots()
}

// slotRow returns the suffix of a snapshot's row. One without a name has a single row behind all
// slots, since nobody has inodes of it.
func slotRow(first, high uint32) []byte {
	if first >= slots {
		return be32(first)
	}
	return be32((first + high) & slotMask)
}

// unnamed returns where the row of a snapshot without a name is.
func unnamed(id SnapshotID) uint32 { return slots + uint32(id) }

// putSnapshot stores a snapshot under its slots.
func (c *change) putSnapshot(first uint32, r *snapshotRec) {
	for high := range r.slots {
		x := *r
		x.high = high
		c.put(colSnapshot, Root, slotRow(first, high), &x)
	}
}

// era is a snapshot that a query is about.
type era struct {
	id    SnapshotID
	first uint32 // of its slots
}

// ino returns the number that an inode of the snapshot has for clients.
func (e *era) ino(n Ino) Ino {
	return pastBit | Ino((e.first+n.high())&slotMask)<<lowBits | n&lowMask
}

// attr makes attributes those of an inode of the snapshot.
func (e *era) attr(a *Attr) { a.Ino, a.Parent, a.Lent = e.ino(a.Ino), e.ino(a.Parent), false }

// era returns the snapshot that an inode belongs to, and the inode's number in it.
func (v view) era(n Ino) (*era, Ino, error) {
	slot := uint32(n>>lowBits) & slotMask
	r, err := load[snapshotRec](v, colSnapshot, Root, be32(slot), "snapshot row")
	if err != nil {
		return nil, 0, err
	}
	if r == nil || r.deleted {
		return nil, 0, stale(n)
	}
	return &era{r.id, (slot - r.high) & slotMask}, Ino(r.high)<<lowBits | n&lowMask, nil
}

// as returns the rows as a snapshot has them.
func (v view) as(id SnapshotID) view {
	if m, ok := v.rd.(*moment); ok {
		v.rd = m.Reader
	}
	v.rd = &moment{v.rd, id}
	return v
}

// source returns a regular file for reading its data, which may be in a snapshot.
func (c *change) source(n Ino) (*inode, error) {
	if !n.Past() || n&listBit != 0 {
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
	return &inode{inodeRec: *r, at: e.id}, r.regular()
}

// about is a query of one inode, which may be in a snapshot.
type about interface{ inode() *Ino }

func (x *askLookup) inode() *Ino  { return &x.Dir }
func (x *askAttr) inode() *Ino    { return &x.Ino }
func (x *askEntries) inode() *Ino { return &x.Dir }
func (x *askXattrs) inode() *Ino  { return &x.Ino }
func (x *askMap) inode() *Ino     { return &x.Ino }
func (x *askSeek) inode() *Ino    { return &x.Ino }
func (x *askSpace) inode() *Ino   { return &x.Dir }

// answer answers a query, from the rows of a snapshot if that is what it asks, or if the
// filesystem is a replica.
func (v view) answer(x query) (wirer, error) {
	s, err := v.snapshots()
	if err != nil {
		return nil, err
	}
	if s.replica {
		v = v.as(s.base)
	}
	q, ok := x.(about)
	if a, writes := x.(*askAttr); writes && a.Want&MayWrite != 0 && (a.Ino.Past() || s.replica) {
		return nil, readOnly(a.Ino)
	}
	if !ok || !q.inode().Past() {
		return x.read(v)
	}
	n := *q.inode()
	if n&listBit != 0 {
		return v.list(x, n)
	}
	e, real, err := v.era(n)
	if err != nil {
		return nil, err
	}
	*q.inode() = real
	r, err := x.read(v.as(e.id))
	if err != nil {
		return nil, err
	}
	switch r := r.(type) {
	case *Attr:
		e.attr(r)
	case *Entries:
		for i := range r.List {
			x := &r.List[i]
			if x.Ino = e.ino(x.Ino); x.Attr != nil {
				e.attr(x.Attr)
			}
		}
	}
	return r, nil
}
