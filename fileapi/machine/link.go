package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Link gives an inode a further name. Directories have one only.
type Link struct {
	Caller
	Ino  Ino
	Dir  Ino
	Name string
}

func (x *Link) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, maxText)
}

func (x *Link) apply(c *change) (wirer, error) {
	p, err := c.place(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	n, err := c.inode(x.Ino)
	switch {
	case err != nil:
		return nil, err
	case p.entryRec != nil:
		return nil, refuse(store.KindExists, ReasonExists, "%q in %v", x.Name, x.Dir)
	case n.Type == TypeDir:
		return nil, refuse(store.KindDenied, ReasonOwner, "%v is a directory", x.Ino)
	case n.Links == 0:
		return nil, refuse(store.KindNotFound, ReasonName, "%v has no name any more", x.Ino)
	}
	if err := c.may(c.who, &p.dir.inodeRec, MayWrite); err != nil {
		return nil, err
	}
	if err := c.addName(n, x.Dir); err != nil {
		return nil, err
	}
	if err := c.alter(n); err != nil {
		return nil, err
	}
	return &n.Attr, c.enter(p, n)
}

// Remove removes a name: unlink, and with Directory rmdir. It needs write
// permission on the directory, and in a sticky one that the caller owns either.
type Remove struct {
	Caller
	Dir       Ino
	Name      string
	Directory bool
	// Open says that the session has the inode open. If it has no name then, it
	// stays until that is over.
	Open bool
	// Remover may be set only if [Client.RemovalsUpgraded] says so.
	Remover Remover
}

func (x *Remove) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, maxText)
	c.Bool(&x.Directory)
	known := x.Remover.Process != 0
	c.Bools(&x.Open, &known)
	if known {
		x.Remover.wire(c)
		c.Require(x.Remover.Process != 0)
	}
}

// Removed is what lost a name.
type Removed struct {
	Ino   Ino
	Links uint32 // that are left
}

func (r *Removed) wire(c *wire.Coder) {
	wire.Uvarint(c, &r.Ino)
	wire.Uvarint(c, &r.Links)
}

func (x *Remove) apply(c *change) (wirer, error) {
	p, n, err := c.existing(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	if err := c.mayTake(p, n); err != nil {
		return nil, err
	}
	if err := p.replaceable(n, x.Directory); err != nil {
		return nil, err
	}
	if err := c.leave(p); err != nil {
		return nil, err
	}
	p.remover = x.Remover
	if err := c.unname(n, p, x.Open); err != nil {
		return nil, err
	}
	return &Removed{n.Ino, n.Links}, nil
}

// Expect changes the attributes of a directory, and of n which has the name in it, to what x will
// make of them. It returns false, and changes nothing, if more than attributes decides, or if x will
// be refused.
func (x *Remove) Expect(dir, n *Attr, now int64) bool {
	if !x.mayWriteTo(dir) || x.mayRemove(dir, n) != nil || !n.only() || x.Directory != (n.Type == TypeDir) || x.Directory && n.Size > 0 {
		return false
	}
	dir.left(n, now)
	n.unnamed(now)
	return true
}

// only reports whether an inode has one name.
func (a *Attr) only() bool { return a.Links == 1 || a.Type == TypeDir && a.Links > 0 }

func (a *Attr) unnamed(now int64) { a.Links, a.Parent, a.Ctime = 0, Root, now }

// entered and left change a directory's attributes for an entry of n that came or went.
func (a *Attr) entered(n *Attr, now int64) {
	a.Mtime, a.Ctime = now, now
	if a.Size++; n.Type == TypeDir {
		a.Links++
	}
}

func (a *Attr) left(n *Attr, now int64) {
	a.Mtime, a.Ctime = now, now
	if a.Size--; n.Type == TypeDir {
		a.Links--
	}
}

// mayTake checks that the caller may take the entry of n away.
func (c *change) mayTake(p *place, n *inode) error {
	if err := c.may(c.who, &p.dir.inodeRec, MayWrite); err != nil {
		return err
	}
	return c.who.mayRemove(&p.dir.Attr, &n.Attr)
}

// replaceable checks that n, which has the place, can go: as an empty directory,
// or as something else.
func (p *place) replaceable(n *inode, directory bool) error {
	switch {
	case directory && n.Type != TypeDir:
		return refuse(store.KindInvalid, ReasonNotDir, "%q in %v", p.name, p.dir.Ino)
	case !directory && n.Type == TypeDir:
		return refuse(store.KindInvalid, ReasonIsDir, "%q in %v", p.name, p.dir.Ino)
	case directory && n.Size > 0:
		return refuse(store.KindNotEmpty, ReasonNotEmpty, "%q in %v", p.name, p.dir.Ino)
	}
	return nil
}
