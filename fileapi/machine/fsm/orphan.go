package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// abandon decides what becomes of an inode that has lost its last name, the place p.
// Without a trash, other sessions may have opened it and not said so yet, so it waits
// until they have; see Reap. With one session there is nobody to wait for.
func (c *change) abandon(x *inode, p *place, open bool) error {
	if err := c.usable(); err != nil {
		return err
	}
	if open {
		c.opened(x.Ino, c.who.Session)
	}
	recorded, err := markRemovedOverNFS(c, x.Ino)
	if err != nil {
		return err
	}
	if err := c.uncount(x); err != nil {
		return err
	}
	if p.dir.Flags&machine.FlagStage == 0 {
		if kept, err := c.discard(x, p); kept || err != nil {
			return err
		}
	}
	own := uint64(1)
	if c.who.Session == 0 {
		own = 0
	}
	// What a directory counts may be on its way still; see vacate.
	if !open && !recorded && !c.layout.Split && c.fs.sessions == own && !c.fs.lingering && x.Size <= freeNow*machine.ChunkSize && x.Below == (machine.Usage{}) {
		return c.finish(x)
	}
	c.recharge(x, machine.Root)
	return c.orphan(x.Ino, c.at)
}

// finish removes an inode with all it has. It has at most StepChunks chunks.
func (c *change) finish(x *inode) error {
	if x.Type == machine.TypeFile && x.Size > 0 {
		chunks, _, err := c.chunks(&x.InodeRec, 0, uint32((x.Size-1)/machine.ChunkSize), machine.StepChunks)
		if err != nil {
			return err
		}
		if err := c.data.cut(x, chunks, 0, x.Size); err != nil {
			return err
		}
	}
	if x.Flags&machine.FlagXattr != 0 {
		err := c.walk(machine.ColXattr, x.Ino, nil, func(suffix, _ []byte) (bool, error) {
			c.delete(machine.ColXattr, x.Ino, append([]byte{}, suffix...))
			return false, nil
		})
		if err != nil {
			return err
		}
	}
	c.dropLeases(x)
	if x.Counted() {
		c.charge(x.Parent, 0, -1)
		c.chargeUser(x.UID, 0, -1)
	}
	x.ended = true
	return nil
}

// applyReap does one of them, because it finds rows as they were before the
// command.
func applyReap(_ *machine.Reap, c *change) (machine.Wirer, error) {
	if c.layout.Split {
		return nil, machine.Refuse(store.KindConflict, reasonSplit, "filesystem")
	}
	f, err := c.filesystem()
	if err != nil {
		return nil, err
	}
	said, over, err := c.census()
	if err != nil {
		return nil, err
	}
	if over != 0 {
		return &machine.Reaped{More: true}, c.release(over)
	}
	s, err := c.snapshots()
	if err != nil {
		return nil, err
	}
	out := &machine.Reaped{}
	if !s.replica { // there, inodes go when they have gone in the original
		if out, err = c.reapOrphans(said); err != nil || out.More {
			return out, err
		}
		if out.More, err = c.emptyTrash(); err != nil || out.More {
			return out, err
		}
	}
	if out.More, err = c.forgetSnapshot(); err != nil || out.More {
		return out, err
	}
	f.reaped, f.changed = c.at, true
	return out, nil
}

// census returns the time up to which all sessions have announced what they have
// open, and one that is over and no longer lingers. Those that are silent
// are pressed.
func (c *change) census() (said store.Time, over machine.SessionID, err error) {
	said = c.at + 1
	lingering := false
	err = c.eachSession(0, func(id machine.SessionID, r *sessionRec) (bool, error) {
		ended, err := c.pressed(id, r)
		if ended && c.lingers(id, r) {
			ended = false
			lingering = true
		}
		if ended {
			over = id
		}
		said = min(said, r.announced)
		return ended, err
	})
	if err != nil || over != 0 || lingering {
		return said, over, err
	}
	f, err := c.filesystem()
	if err == nil && f.lingering {
		f.lingering = false
		f.changed = true
	}
	return said, 0, err
}

// eachOrphan calls f for the inodes that lost their name before a time.
func (v view) eachOrphan(before store.Time, f func(store.Time, machine.Ino) (stop bool, err error)) error {
	return v.eachIndexedHere(machine.ColOrphan, nil, func(suffix, _ []byte) (bool, error) {
		if at := store.Time(suffix64(suffix, 0)); at < before {
			return f(at, machine.InoOf(suffix[8:]))
		}
		return true, nil
	})
}

// release lets go of what a session held that is over; with the last of it, of
// the session's row.
func (c *change) release(id machine.SessionID) error {
	more, err := c.releaseHeld(id)
	if err == nil && !more {
		c.delete(machine.ColSession, machine.Root, machine.BE64(uint64(id)))
	}
	return err
}

// releaseHeld takes a step in letting go of what a session held in this range.
func (c *change) releaseHeld(id machine.SessionID) (more bool, err error) {
	seen := 0
	err = c.eachIndexedHere(machine.ColHeld, heldSuffix(id, heldRecall, 0), heldBy(id, func(k heldKind, n machine.Ino) (bool, error) {
		if seen++; seen > stepHeld {
			more = true
			return true, nil
		}
		switch k {
		case heldOpen:
			return false, c.closed(n, id)
		case heldLock, heldWait:
			return false, c.dropLocks(n, id)
		case heldLease:
			return false, c.dropLease(n, id)
		}
		c.letGo(id, k, n)
		return false, nil
	}))
	return more, err
}

// reapOrphans removes inodes whose name was gone before a time, unless a session
// has them open. Then the last one to close them sees to it.
func (c *change) reapOrphans(before store.Time) (*machine.Reaped, error) {
	out := &machine.Reaped{}
	work := 0
	err := c.eachOrphan(before, func(at store.Time, n machine.Ino) (bool, error) {
		if work >= stepHeld {
			out.More = true
			return true, nil
		}
		work++
		x, err := c.inode(n)
		if err != nil {
			return true, err
		}
		row := machine.BE64(uint64(at), uint64(n))
		open, err := c.open(n, 0)
		if err != nil {
			return true, err
		}
		if open {
			x.Flags |= machine.FlagOpen
			x.changed = true
			c.delete(machine.ColOrphan, c.layout.Region(n), row)
			return false, nil
		}
		c.dropLeases(x)
		if x.Type == machine.TypeDir && x.Size > 0 {
			out.More = true
			return true, c.clear(x)
		}
		if x.Type == machine.TypeFile && x.Size > machine.StepChunks*machine.ChunkSize {
			out.More = true
			return true, c.truncate(x, 0)
		}
		work += int(x.Mapped / machine.ChunkSize)
		c.delete(machine.ColOrphan, c.layout.Region(n), row)
		out.Inodes++
		return false, c.finish(x)
	})
	return out, err
}
