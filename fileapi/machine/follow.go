package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// A filesystem that is copied elsewhere is followed: from its base on, colKept has every row
// that was changed, made or removed. So what differs between the base and a later snapshot is
// read from the index, however much else there is. Snapshots that are younger than the base
// and deleted stay until it has passed them: taking them apart would move entries of the index
// behind the back of who reads it.

// Follow begins or ends that. It may be repeated.
type Follow struct{ Stop bool }

func (x *Follow) wire(c *wire.Coder) { c.Bool(&x.Stop) }

func (x *Follow) apply(c *change) (wirer, error) {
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
func (c *change) setBase(to SnapshotID) error {
	s, err := c.snapshots()
	if err != nil {
		return err
	}
	s.base, s.newest = to, to
	c.put(colNewest, Root, nil, s)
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

// Next returns the snapshot that is to be copied behind one, and takes it if there is none: who
// asks again gets the same.
type Next struct{ Copied SnapshotID } // 0: none

func (x *Next) wire(c *wire.Coder) { wire.Uvarint(c, &x.Copied) }

func (x *Next) apply(c *change) (wirer, error) {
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
	var next *Snapshot
	err = c.eachSnapshot(func(_ uint32, r *snapshotRec) (bool, error) {
		if r.deleted || r.name != "" || r.id <= x.Copied {
			return false, nil
		}
		root, err := c.as(r.id).inode(Root)
		if err == nil {
			next = &Snapshot{ID: r.id, Taken: r.taken, Used: root.below}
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
	return hinted(refuse(store.KindConflict, ReasonRound, "snapshot"), "look what is to be copied now")
}

// unnamed returns a snapshot that a replication has taken.
func (v view) unnamed(id SnapshotID) (*snapshotRec, error) {
	r, err := load[snapshotRec](v, colSnapshot, Root, slotRow(unnamed(id), 0), "snapshot row")
	if err == nil && (r == nil || r.deleted) {
		err = notFollowed(nil)
	}
	return r, err
}

// Follow has the filesystem's changes listed.
func (c *Client) Follow(ctx context.Context, x *Follow) error {
	return c.do(ctx, Root, opFollow, x, nil)
}

// Next returns what is to be copied.
func (c *Client) Next(ctx context.Context, x *Next) (*Snapshot, error) {
	var s Snapshot
	return &s, c.do(ctx, Root, opNext, x, &s)
}
