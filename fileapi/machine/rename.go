package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Rename moves an entry, within a directory or to another, and replaces what has
// the new name. At no time is there none or both.
type Rename struct {
	Caller
	Dir    Ino
	Name   string
	ToDir  Ino
	ToName string
	// NoReplace refuses a name that is taken. Exchange swaps two entries.
	NoReplace bool
	Exchange  bool
	// Open says that the session has open what is replaced; see [Remove].
	Open bool
}

func (x *Rename) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, maxText)
	wire.Uvarint(c, &x.ToDir)
	c.Str(&x.ToName, maxText)
	c.Bool(&x.NoReplace)
	c.Bool(&x.Exchange)
	c.Bool(&x.Open)
}

// Renamed tells what was moved, and what had the new name, if anything had.
type Renamed struct {
	Moved Ino
	Other Removed
}

func (r *Renamed) wire(c *wire.Coder) {
	wire.Uvarint(c, &r.Moved)
	r.Other.wire(c)
}

func (x *Rename) apply(c *change) (wirer, error) {
	if x.NoReplace && x.Exchange {
		return nil, refuse(store.KindInvalid, ReasonArgument, "exchange without replacing")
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
	case to.entryRec == nil && x.Exchange:
		return nil, noEntry(x.ToDir, x.ToName)
	case to.entryRec != nil && x.NoReplace:
		return nil, refuse(store.KindExists, ReasonExists, "%q in %v", x.ToName, x.ToDir)
	case to.entryRec != nil:
		if other, err = c.inode(to.ino); err != nil {
			return nil, err
		}
	}
	if other == moved {
		// Two names of one inode: POSIX wants both to stay.
		return &Renamed{moved.Ino, Removed{moved.Ino, moved.Links}}, nil
	}
	if err := x.check(c, from, to, moved, other); err != nil {
		return nil, err
	}
	if x.Exchange {
		return c.exchange(from, to, moved, other)
	}
	return c.move(from, to, moved, other, x.Open)
}

// Expect changes the attributes of both directories, which may be one, of what is moved, and of
// other, which has the new name, nil if nothing has, to what x will make of them. It returns false,
// and changes nothing, if more than attributes decides, or if x will be refused.
func (x *Rename) Expect(from, to, moved, other *Attr, now int64) bool {
	switch {
	case !x.mayWriteTo(from), !x.mayWriteTo(to), x.mayRemove(from, moved) != nil, !moved.only(), checkName(x.ToName) != nil,
		x.Exchange, moved == other, moved.Type == TypeDir && from != to: // a loop, and who may write to it
		return false
	case other != nil:
		if x.NoReplace || x.mayRemove(to, other) != nil || !other.only() || other.Type == TypeDir || moved.Type == TypeDir {
			return false
		}
		to.left(other, now)
		other.unnamed(now)
	}
	from.left(moved, now)
	to.entered(moved, now)
	moved.Parent, moved.Ctime = to.Ino, now
	return true
}

// check applies the rules of permission, and those that keep the directories a
// tree.
func (x *Rename) check(c *change, from, to *place, moved, other *inode) error {
	if err := c.mayTake(from, moved); err != nil {
		return err
	}
	if other == nil {
		if err := c.may(c.who, &to.dir.inodeRec, MayWrite); err != nil {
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
	return to.replaceable(other, moved.Type == TypeDir)
}

// movable checks that an inode may go from one directory to another. One that is
// a directory must not come below itself, and the caller must be allowed to
// write to it, because its ".." changes.
func (c *change) movable(x, from, to *inode) error {
	if x.Type != TypeDir || from == to {
		return nil
	}
	for at := to; ; {
		if at == x {
			return refuse(store.KindInvalid, ReasonLoop, "%v below itself", x.Ino)
		}
		if at.Ino == Root {
			break
		}
		var err error
		if at, err = c.dir(at.Parent); err != nil {
			return err
		}
	}
	return c.may(c.who, &x.inodeRec, MayWrite)
}

func (c *change) move(from, to *place, moved, other *inode, open bool) (wirer, error) {
	reply := &Renamed{Moved: moved.Ino}
	if other != nil {
		to.replaced = true
		if err := c.leave(to); err != nil {
			return nil, err
		}
		if err := c.unname(other, to, open); err != nil {
			return nil, err
		}
		reply.Other = Removed{other.Ino, other.Links}
	}
	if err := c.leave(from); err != nil {
		return nil, err
	}
	if to.entryRec == nil && to.dir == from.dir {
		to.entryRec = from.entryRec // else who renames all that a listing has would never come to its end
	}
	return reply, c.arrive(from.dir, to, moved)
}

func (c *change) exchange(from, to *place, moved, other *inode) (wirer, error) {
	for _, p := range []*place{from, to} {
		if err := c.leave(p); err != nil {
			return nil, err
		}
	}
	if err := c.arrive(to.dir, from, other); err != nil {
		return nil, err
	}
	return &Renamed{moved.Ino, Removed{other.Ino, other.Links}}, c.arrive(from.dir, to, moved)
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
