package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Make makes an inode and its first entry: what open with O_CREAT, mkdir, mknod
// and symlink do. It needs write permission on the directory.
type Make struct {
	Caller
	Dir  Ino
	Name string
	Type Type
	// Mode has the permission bits that are asked for. Those of Umask are taken
	// away, unless the directory has a default ACL, which then decides.
	Mode   uint16
	Umask  uint16
	Device uint32 // of a device
	Target string // of a symbolic link
	// Exclusive refuses a name that is taken. Without it the inode that has the
	// name is returned, if a file is to be made and it is no directory.
	Exclusive bool

	Promised Ino // see Part
}

func (x *Make) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, MaxText)
	wire.Upto(c, &x.Type, TypeBlock)
	wire.Upto(c, &x.Mode, ModeAll)
	wire.Upto(c, &x.Umask, ModePerm)
	wire.Uvarint(c, &x.Device)
	c.Str(&x.Target, MaxText)
	c.Bool(&x.Exclusive)
}

// Made is what a Make returns.
type Made struct {
	Attr
	Existed bool
}

func (m *Made) Wire(c *wire.Coder) {
	m.Attr.Wire(c)
	c.Bool(&m.Existed)
}

func (x *Make) Check() error {
	switch {
	case x.Type == 0:
		return Refuse(store.KindInvalid, ReasonArgument, "%v", x.Type)
	case (x.Type == TypeChar || x.Type == TypeBlock) && !x.Super():
		return Refuse(store.KindDenied, ReasonOwner, "%v", x.Type)
	case x.Type == TypeSymlink && x.Target == "":
		return Refuse(store.KindNotFound, ReasonName, "empty link target")
	case len(x.Target) > MaxTarget:
		return Refuse(store.KindTooLarge, ReasonLong, "link target of %d bytes", len(x.Target))
	}
	return nil
}

// Attr returns the new inode as its maker wants it.
func (x *Make) Attr(dir, no Ino, now int64) Attr {
	a := Attr{
		Ino: no, Type: x.Type, Mode: x.Mode, UID: x.UID, GID: x.GID, Links: 1, Parent: dir, Version: 1, Data: 1,
		Mtime: now, Ctime: now, Atime: now, Btime: now, Plain: true,
	}
	switch x.Type {
	case TypeSymlink:
		a.Target, a.Mode, a.Size = x.Target, ModePerm, uint64(len(x.Target))
	case TypeDir:
		a.Links, a.Mode = 2, x.Mode&(ModePerm|ModeSticky)
	case TypeChar, TypeBlock:
		a.Device = x.Device
	}
	return a
}

// Expect returns what x will make in a directory, and changes the attributes of that as they will
// be; versions stay as they are. It returns nil if more than attributes decides, or if x will be refused. Whether the name is
// taken is the caller's to know.
func (x *Make) Expect(dir *Attr, no Ino, now int64) *Attr {
	if !x.mayWriteTo(dir) || dir.Links > MaxLinks || CheckName(x.Name) != nil || x.Check() != nil {
		return nil
	}
	a := x.Attr(dir.Ino, no, now)
	if a.InheritGroup(x.Sender(), dir); x.Type != TypeSymlink {
		a.Mode &^= x.Umask
	}
	dir.entered(&a, now)
	return &a
}

// InheritGroup applies the set-group-id bit of the directory: what is made in it
// has its group, and directories the bit too. A file does not get the bit for a
// group that its maker is not in.
func (a *Attr) InheritGroup(who *Caller, dir *Attr) {
	if dir.Mode&ModeSetGID == 0 {
		return
	}
	a.GID = dir.GID
	if a.Type == TypeDir {
		a.Mode |= ModeSetGID
	} else if a.Mode&0o010 != 0 && !who.Super() && !who.In(a.GID) {
		a.Mode &^= ModeSetGID
	}
}

// Create is a Make that gives the session a lease to read what it makes, so that its maker
// need not ask for that, or for the directory.
type Create struct{ Make }

// Created is what a Create returns. There is no lease if the inode existed.
type Created struct {
	Made
	Dir Attr // the directory as it is now
}

func (r *Created) Wire(c *wire.Coder) {
	r.Made.Wire(c)
	r.Dir.Wire(c)
}

// MakeUnnamed creates a file without a name, as open with O_TMPFILE does. It needs write permission
// on the directory, from which the file inherits its group and ACL. The file is like one that was
// removed while open: it counts for its owner and the filesystem but for no directory, and it is
// freed when the session announces it closed, or ends.
type MakeUnnamed struct {
	Caller
	Dir         Ino
	Mode, Umask uint16 // see [Make]
}

func (x *MakeUnnamed) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Dir)
	wire.Upto(c, &x.Mode, ModeAll)
	wire.Upto(c, &x.Umask, ModePerm)
}

// LinkUnnamed is a [Link] that can also give a file of [MakeUnnamed] its first name. The caller's
// kernel enforces O_EXCL.
type LinkUnnamed struct{ Link }

// MakeUnnamed creates a file without a name.
func (c *Client) MakeUnnamed(ctx context.Context, x *MakeUnnamed) (*Attr, error) {
	var a Attr
	return &a, c.Do(ctx, x.Dir, OpMakeUnnamed, x, &a)
}

// LinkUnnamed gives a name to a file that may have none.
func (c *Client) LinkUnnamed(ctx context.Context, x *Link) (*Attr, error) {
	var a Attr
	return &a, c.Do(ctx, x.Dir, OpLinkUnnamed, &LinkUnnamed{*x}, &a)
}
