package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// snapshotRec is a snapshot, under one of its slots; see past.go.
//
// Format 1: u8 format | uvarint number | uvarint slots, which of them | uvarint taken, ms |
// name | u8 deleted.
type snapshotRec struct {
	id      machine.SnapshotID
	slots   uint32
	high    uint32 // which slot it is, and the high bits of the inodes under it
	taken   store.Time
	name    string // empty: a replication took it, and nobody is told of it
	deleted bool   // Reap takes its rows away
}

// listed reports whether people know the snapshot.
func (r *snapshotRec) listed() bool { return !r.deleted && r.name != "" }

func (r *snapshotRec) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.id)
	wire.Uvarint(c, &r.slots)
	wire.Uvarint(c, &r.high)
	wire.Uvarint(c, &r.taken)
	c.Str(&r.name, machine.MaxName)
	c.Bool(&r.deleted)
}

// eachSnapshot calls f for the snapshots with their first slots, those deleted too.
func (v view) eachSnapshot(f func(slot uint32, r *snapshotRec) (stop bool, err error)) error {
	return v.walk(machine.ColSnapshot, machine.Root, nil, func(suffix, value []byte) (bool, error) {
		r := &snapshotRec{}
		if err := machine.DecodeRow(value, r, "snapshot row"); err != nil || r.high > 0 {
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

func applyTakeSnapshot(x *machine.TakeSnapshot, c *change) (machine.Wirer, error) {
	if err := machine.CheckName(x.Name); err != nil {
		return nil, err
	}
	if err := c.settleAll(); err != nil {
		return nil, err
	}
	return c.takeSnapshot(x.Name)
}

func (c *change) takeSnapshot(name string) (*machine.Snapshot, error) {
	f, err := c.filesystem()
	if err != nil {
		return nil, err
	}
	count := 0
	err = c.eachSnapshot(func(_ uint32, r *snapshotRec) (bool, error) {
		if count++; r.listed() && r.name == name {
			return true, machine.Refuse(store.KindExists, machine.ReasonExists, "snapshot %q", name)
		}
		return false, nil
	})
	if err != nil {
		return nil, err
	}
	if count >= machine.MaxSnapshots {
		return nil, tooManySnapshots()
	}
	if err := c.postAll(); err != nil {
		return nil, err
	}
	root, err := c.inode(machine.Root)
	if err != nil {
		return nil, err
	}
	s, err := c.snapshots()
	if err != nil {
		return nil, err
	}
	skipRetiredSnapshots(c.layout, s)
	s.last++
	s.newest = s.last
	c.put(machine.ColNewest, machine.Root, nil, s)
	r := &snapshotRec{id: s.last, slots: 1, taken: c.at, name: name}
	first := unnamed(r.id)
	if name != "" {
		r.slots = machine.Ino(f.block<<machine.BlockBits).High() + 1
		if first, err = c.freeSlots(s, r.slots); err != nil {
			return nil, err
		}
	}
	c.putSnapshot(first, r)
	return &machine.Snapshot{ID: r.id, Name: r.name, Taken: r.taken, Used: root.Below}, nil
}

func applyDeleteSnapshot(x *machine.DeleteSnapshot, c *change) (machine.Wirer, error) {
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
		c.put(machine.ColNewest, machine.Root, nil, s)
	}
	r.deleted = true
	c.putSnapshot(slot, r)
	return nil, nil
}

func tooManySnapshots() error {
	return machine.Hinted(machine.Refuse(store.KindTooLarge, machine.ReasonSnapshots, "%d snapshots", machine.MaxSnapshots), "delete one; its place is free in some minutes")
}

func noSnapshot(name string) error {
	return machine.Hinted(machine.Refuse(store.KindNotFound, machine.ReasonName, "snapshot %.80q", name), "see `cairn fs snapshots`")
}

// before returns the newest snapshot that is there and older than one, 0 if there is none.
func (v view) before(id machine.SnapshotID) (found machine.SnapshotID, err error) {
	return found, v.eachSnapshot(func(_ uint32, r *snapshotRec) (bool, error) {
		if !r.deleted && r.id < id {
			found = max(found, r.id)
		}
		return false, nil
	})
}

func readSnapshots(_ *machine.AskSnapshots, v view) (machine.Wirer, error) {
	out := &machine.Snapshots{}
	return out, v.eachSnapshot(func(_ uint32, r *snapshotRec) (bool, error) {
		if !r.listed() {
			return false, nil
		}
		root, err := v.as(r.id).inode(machine.Root)
		if err != nil {
			return true, err
		}
		out.List = append(out.List, machine.Snapshot{ID: r.id, Name: r.name, Taken: r.taken, Used: root.Below})
		return false, nil
	})
}
