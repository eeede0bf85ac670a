package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// snapshotRec is a snapshot, under one of its slots; see past.go.
//
// Format 1: u8 format | uvarint number | uvarint slots, which of them | uvarint taken, ms |
// name | u8 deleted.
type snapshotRec struct {
	id      SnapshotID
	slots   uint32
	high    uint32 // which slot it is, and the high bits of the inodes under it
	taken   store.Time
	name    string // empty: a replication took it, and nobody is told of it
	deleted bool   // Reap takes its rows away
}

// listed reports whether people know the snapshot.
func (r *snapshotRec) listed() bool { return !r.deleted && r.name != "" }

func (r *snapshotRec) wire(c *wire.Coder) {
	wire.Uvarint(c, &r.id)
	wire.Uvarint(c, &r.slots)
	wire.Uvarint(c, &r.high)
	wire.Uvarint(c, &r.taken)
	c.Str(&r.name, MaxName)
	c.Bool(&r.deleted)
}

// eachSnapshot calls f for the snapshots with their first slots, those deleted too.
func (v view) eachSnapshot(f func(slot uint32, r *snapshotRec) (stop bool, err error)) error {
	return v.walk(colSnapshot, Root, nil, func(suffix, value []byte) (bool, error) {
		r := &snapshotRec{}
		if err := decodeRow(value, r, "snapshot row"); err != nil || r.high > 0 {
			return err != nil, err
		}
		return f(suffix32(suffix), r)
	})
}

// snapshotNamed returns the snapshot that has a name and its first slot, nil if none has.
func (v view) snapshotNamed(name string) (slot uint32, found *snapshotRec, err error) {
	err = v.eachSnapshot(func(at uint32, r *snapshotRec) (bool, error) {
		if r.listed() && r.name == name {
			slot, found = at, r
		}
		return found != nil, nil
	})
	return slot, found, err
}

// Snapshot is the whole filesystem at one moment, between two commands.
type Snapshot struct {
	ID    SnapshotID
	Name  string
	Taken store.Time
	Used  Usage // what was in the filesystem
}

func (s *Snapshot) wire(c *wire.Coder) {
	wire.Uvarint(c, &s.ID)
	c.Str(&s.Name, MaxName)
	wire.Uvarint(c, &s.Taken)
	s.Used.wire(c)
}

// TakeSnapshot takes a snapshot. Its name is as that of a file, and no other has it.
type TakeSnapshot struct{ Name string }

func (x *TakeSnapshot) wire(c *wire.Coder) { c.Str(&x.Name, maxText) }

func (x *TakeSnapshot) apply(c *change) (wirer, error) {
	if err := checkName(x.Name); err != nil {
		return nil, err
	}
	if err := c.settleAll(); err != nil {
		return nil, err
	}
	return c.takeSnapshot(x.Name)
}

func (c *change) takeSnapshot(name string) (*Snapshot, error) {
	f, err := c.filesystem()
	if err != nil {
		return nil, err
	}
	count := 0
	err = c.eachSnapshot(func(_ uint32, r *snapshotRec) (bool, error) {
		if count++; r.listed() && r.name == name {
			return true, refuse(store.KindExists, ReasonExists, "snapshot %q", name)
		}
		return false, nil
	})
	if err != nil {
		return nil, err
	}
	if count >= MaxSnapshots {
		return nil, tooManySnapshots()
	}
	if err := c.postAll(); err != nil {
		return nil, err
	}
	root, err := c.inode(Root)
	if err != nil {
		return nil, err
	}
	s, err := c.snapshots()
	if err != nil {
		return nil, err
	}
	c.layout.skipRetiredSnapshots(s)
	s.last++
	s.newest = s.last
	c.put(colNewest, Root, nil, s)
	r := &snapshotRec{id: s.last, slots: 1, taken: c.at, name: name}
	first := unnamed(r.id)
	if name != "" {
		r.slots = Ino(f.block<<blockBits).high() + 1
		if first, err = c.freeSlots(s, r.slots); err != nil {
			return nil, err
		}
	}
	c.putSnapshot(first, r)
	return &Snapshot{r.id, r.name, r.taken, root.below}, nil
}

// DeleteSnapshot deletes a snapshot. What only it held goes with [Client.Reap].
type DeleteSnapshot struct{ Name string }

func (x *DeleteSnapshot) wire(c *wire.Coder) { c.Str(&x.Name, maxText) }

func (x *DeleteSnapshot) apply(c *change) (wirer, error) {
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	slot, r, err := c.snapshotNamed(x.Name)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, noSnapshot(x.Name)
	}
	s, err := c.snapshots()
	if err != nil {
		return nil, err
	}
	if s.newest == r.id {
		if s.newest, err = c.before(r.id); err != nil {
			return nil, err
		}
		c.put(colNewest, Root, nil, s)
	}
	r.deleted = true
	c.putSnapshot(slot, r)
	return nil, nil
}

func tooManySnapshots() error {
	return hinted(refuse(store.KindTooLarge, ReasonSnapshots, "%d snapshots", MaxSnapshots), "delete one; its place is free in some minutes")
}

func noSnapshot(name string) error {
	return hinted(refuse(store.KindNotFound, ReasonName, "snapshot %.80q", name), "see `cairn fs snapshots`")
}

// before returns the newest snapshot that is there and older than one, 0 if there is none.
func (v view) before(id SnapshotID) (found SnapshotID, err error) {
	return found, v.eachSnapshot(func(_ uint32, r *snapshotRec) (bool, error) {
		if !r.deleted && r.id < id {
			found = max(found, r.id)
		}
		return false, nil
	})
}

// Snapshots are the snapshots of a filesystem.
type Snapshots struct{ List []Snapshot }

func (l *Snapshots) wire(c *wire.Coder) {
	wire.List(c, &l.List, MaxSnapshots, func(s *Snapshot) { s.wire(c) })
}

type askSnapshots struct{}

func (*askSnapshots) wire(*wire.Coder) {}

func (*askSnapshots) read(v view) (wirer, error) {
	out := &Snapshots{}
	return out, v.eachSnapshot(func(_ uint32, r *snapshotRec) (bool, error) {
		if !r.listed() {
			return false, nil
		}
		root, err := v.as(r.id).inode(Root)
		if err != nil {
			return true, err
		}
		out.List = append(out.List, Snapshot{r.id, r.name, r.taken, root.below})
		return false, nil
	})
}

// TakeSnapshot takes a snapshot, however much there is in the filesystem. It has all that any
// program was told is done.
func (c *Client) TakeSnapshot(ctx context.Context, x *TakeSnapshot) (*Snapshot, error) {
	var s Snapshot
	return &s, Insist(ctx, func() error { return c.do(ctx, Root, opTakeSnapshot, x, &s) })
}

// DeleteSnapshot deletes a snapshot.
func (c *Client) DeleteSnapshot(ctx context.Context, x *DeleteSnapshot) error {
	return c.do(ctx, Root, opDeleteSnapshot, x, nil)
}

// Snapshots returns all snapshots.
func (c *Client) Snapshots(ctx context.Context) (*Snapshots, error) {
	var l Snapshots
	return &l, c.ask(ctx, Root, querySnapshots, &askSnapshots{}, &l)
}
