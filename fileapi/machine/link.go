package machine

import "github.com/cairn-storage/cairn/internal/wire"

// Link gives an inode a further name. Directories have one only.
type Link struct {
	Caller
	Ino  Ino
	Dir  Ino
	Name string
}

func (x *Link) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, MaxText)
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
	// Remover is recorded in the trash only after [Client.UpgradeRemovals].
	Remover Remover
}

func (x *Remove) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, MaxText)
	c.Bool(&x.Directory)
	known := x.Remover.Process != 0
	c.Bools(&x.Open, &known)
	if known {
		x.Remover.Wire(c)
		c.Require(x.Remover.Process != 0)
	}
}

// Removed is what lost a name.
type Removed struct {
	Ino   Ino
	Links uint32 // that are left
}

func (r *Removed) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.Ino)
	wire.Uvarint(c, &r.Links)
}

// Expect changes the attributes of a directory, and of n which has the name in it, to what x will
// make of them. It returns false, and changes nothing, if more than attributes decides, or if x will
// be refused.
func (x *Remove) Expect(dir, n *Attr, now int64) bool {
	if !x.mayWriteTo(dir) || x.MayRemove(dir, n) != nil || !n.only() || x.Directory != (n.Type == TypeDir) || x.Directory && n.Size > 0 {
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
