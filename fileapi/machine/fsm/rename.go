package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyRename(x *machine.Rename, c *change) (machine.Wirer, error) {
	if x.NoReplace && x.Exchange {
		return nil, machine.Refuse(store.KindInvalid, machine.ReasonArgument, "exchange without replacing")
	}
	if err := c.postBeforeRename(x); err != nil {
		return nil, err
	}
	from, moved, err := c.existing(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	to, err := c.place(x.ToDir, x.ToName)
	if err != nil {
		return nil, err
	}
	var other *inode
	switch {
	case to.EntryRec == nil && x.Exchange:
		return nil, noEntry(x.ToDir, x.ToName)
	case to.EntryRec != nil && x.NoReplace:
		return nil, machine.Refuse(store.KindExists, machine.ReasonExists, "%q in %v", x.ToName, x.ToDir)
	case to.EntryRec != nil:
		other, err = c.inode(to.Ino)
		if err != nil {
			return nil, err
		}
	}
	if other == moved {
		// Two names of one inode: POSIX wants both to stay.
		return &machine.Renamed{Moved: moved.Ino, Other: machine.Removed{Ino: moved.Ino, Links: moved.Links}}, nil
	}
	if err := checkRename(x, c, from, to, moved, other); err != nil {
		return nil, err
	}
	if x.Exchange {
		return c.exchange(from, to, moved, other)
	}
	return c.move(from, to, moved, other, x.Open)
}

// checkRename applies the rules of permission, and those that keep the directories a
// tree.
func checkRename(x *machine.Rename, c *change, from, to *place, moved, other *inode) error {
	if err := c.mayTake(from, moved); err != nil {
		return err
	}
	if other == nil {
		if err := c.may(c.who, &to.dir.InodeRec, machine.MayWrite); err != nil {
			return err
		}
		return c.movable(moved, from.dir, to.dir)
	}
	if err := c.mayTake(to, other); err != nil {
		return err
	}
	if err := c.movable(moved, from.dir, to.dir); err != nil {
		return err
	}
	if x.Exchange {
		return c.movable(other, to.dir, from.dir)
	}
	return to.replaceable(other, moved.Type == machine.TypeDir)
}

// movable checks that an inode may go from one directory to another. One that is
// a directory must not come below itself, and the caller must be allowed to
// write to it, because its ".." changes.
func (c *change) movable(x, from, to *inode) error {
	if x.Type != machine.TypeDir || from == to {
		return nil
	}
	for at := to; ; {
		if at == x {
			return machine.Refuse(store.KindInvalid, machine.ReasonLoop, "%v below itself", x.Ino)
		}
		if at.Ino == machine.Root {
			break
		}
		var err error
		if at, err = c.dir(at.Parent); err != nil {
			return err
		}
	}
	return c.may(c.who, &x.InodeRec, machine.MayWrite)
}

func (c *change) move(from, to *place, moved, other *inode, open bool) (machine.Wirer, error) {
	reply := &machine.Renamed{Moved: moved.Ino}
	if other != nil {
		to.replaced = true
		if err := c.leave(to); err != nil {
			return nil, err
		}
		if err := c.unname(other, to, open); err != nil {
			return nil, err
		}
		reply.Other = machine.Removed{Ino: other.Ino, Links: other.Links}
	}
	if err := c.leave(from); err != nil {
		return nil, err
	}
	if to.EntryRec == nil && to.dir == from.dir {
		to.EntryRec = from.EntryRec // else who renames all that a listing has would never come to its end
	}
	return reply, c.arrive(from.dir, to, moved)
}

func (c *change) exchange(from, to *place, moved, other *inode) (machine.Wirer, error) {
	for _, p := range []*place{from, to} {
		if err := c.leave(p); err != nil {
			return nil, err
		}
	}
	if err := c.arrive(to.dir, from, other); err != nil {
		return nil, err
	}
	return &machine.Renamed{Moved: moved.Ino, Other: machine.Removed{Ino: other.Ino, Links: other.Links}}, c.arrive(from.dir, to, moved)
}

// arrive makes a place the entry of an inode that left another directory.
func (c *change) arrive(from *inode, to *place, x *inode) error {
	if err := c.enter(to, x); err != nil {
		return err
	}
	if err := c.moveName(x, from.Ino, to.dir.Ino); err != nil {
		return err
	}
	return c.alter(x)
}
