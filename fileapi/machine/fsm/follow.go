package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// A filesystem that is copied elsewhere is followed: from its base on, ColKept has every row
// that was changed, made or removed. So what differs between the base and a later snapshot is
// read from the index, however much else there is. Snapshots that are younger than the base
// and deleted stay until it has passed them: taking them apart would move entries of the index
// behind the back of who reads it.

func applyFollow(x *machine.Follow, c *change) (machine.Wirer, error) {
	s, err := c.snapshots()
	switch {
	case err != nil:
		return nil, err
	case x.Stop:
		return nil, c.setBase(0)
	case s.base != 0:
		return nil, nil
	}
	first, err := c.takeSnapshot("")
	if err == nil {
		s.base = first.ID
	}
	return nil, err
}

// setBase moves the base, and deletes the snapshots without a name before it; 0: all.
func (c *change) setBase(to machine.SnapshotID) error {
	s, err := c.snapshots()
	if err != nil {
		return err
	}
	s.base, s.newest = to, to
	c.put(machine.ColNewest, machine.Root, nil, s)
	return c.eachSnapshot(func(slot uint32, r *snapshotRec) (bool, error) {
		switch {
		case r.deleted:
		case r.name == "" && (to == 0 || r.id < to):
			r.deleted = true
			c.putSnapshot(slot, r)
		default:
			s.newest = max(s.newest, r.id)
		}
		return false, nil
	})
}

func applyNext(x *machine.Next, c *change) (machine.Wirer, error) {
	s, err := c.snapshots()
	if err != nil {
		return nil, err
	}
	if x.Copied != 0 && x.Copied != s.base {
		r, err := c.unnamed(x.Copied)
		if err != nil || s.base == 0 || x.Copied < s.base {
			return nil, notFollowed(err)
		}
		if err := c.setBase(r.id); err != nil {
			return nil, err
		}
	}
	if s.base == 0 {
		return nil, notFollowed(nil)
	}
	var next *machine.Snapshot
	err = c.eachSnapshot(func(_ uint32, r *snapshotRec) (bool, error) {
		if r.deleted || r.name != "" || r.id <= x.Copied {
			return false, nil
		}
		root, err := c.as(r.id).inode(machine.Root)
		if err == nil {
			next = &machine.Snapshot{ID: r.id, Taken: r.taken, Used: root.Below}
		}
		return true, err
	})
	if err != nil || next != nil {
		return next, err
	}
	return c.takeSnapshot("")
}

// notFollowed is the error of a copy that does not belong to the snapshots that there are.
func notFollowed(err error) error {
	if err != nil {
		return err
	}
	return machine.Hinted(machine.Refuse(store.KindConflict, machine.ReasonRound, "snapshot"), "look what is to be copied now")
}

// unnamed returns a snapshot that a replication has taken.
func (v view) unnamed(id machine.SnapshotID) (*snapshotRec, error) {
	r, err := load[snapshotRec](v, machine.ColSnapshot, machine.Root, slotRow(unnamed(id), 0), "snapshot row")
	if err == nil && (r == nil || r.deleted) {
		err = notFollowed(nil)
	}
	return r, err
}
