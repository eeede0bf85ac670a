package machine

import (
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

	promised Ino // see Part
}

func (x *Make) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, maxText)
	wire.Upto(c, &x.Type, TypeBlock)
	wire.Upto(c, &x.Mode, ModeAll)
	wire.Upto(c, &x.Umask, ModePerm)
	wire.Uvarint(c, &x.Device)
	c.Str(&x.Target, maxText)
	c.Bool(&x.Exclusive)
}

// Made is what a Make returns.
type Made struct {
	Attr
	Existed bool
}

func (m *Made) wire(c *wire.Coder) {
	m.Attr.wire(c)
	c.Bool(&m.Existed)
}

func (x *Make) apply(c *change) (wirer, error) {
	p, err := c.place(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	if p.entryRec != nil {
		return x.existing(c, p)
	}
	if err := c.may(c.who, &p.dir.inodeRec, MayWrite); err != nil {
		return nil, err
	}
	if err := x.check(); err != nil {
		return nil, err
	}
	n, err := x.inode(c, p.dir)
	if err != nil {
		return nil, err
	}
	if err := c.enter(p, n); err != nil {
		return nil, err
	}
	c.charge(p.dir.Ino, 0, 1)
	c.chargeUser(n.UID, 0, 1)
	return &Made{Attr: n.Attr}, nil
}

func (x *Make) existing(c *change, p *place) (wirer, error) {
	if x.Exclusive || x.Type != TypeFile {
		return nil, refuse(store.KindExists, ReasonExists, "%q in %v", x.Name, x.Dir)
	}
	n, err := c.inode(p.ino)
	if err != nil {
		return nil, err
	}
	if n.Type == TypeDir {
		return nil, refuse(store.KindInvalid, ReasonIsDir, "%q in %v", x.Name, x.Dir)
	}
	return &Made{n.Attr, true}, nil
}

func (x *Make) check() error {
	switch {
	case x.Type == 0:
		return refuse(store.KindInvalid, ReasonArgument, "%v", x.Type)
	case (x.Type == TypeChar || x.Type == TypeBlock) && !x.super():
		return refuse(store.KindDenied, ReasonOwner, "%v", x.Type)
	case x.Type == TypeSymlink && x.Target == "":
		return refuse(store.KindNotFound, ReasonName, "empty link target")
	case len(x.Target) > MaxTarget:
		return refuse(store.KindTooLarge, ReasonLong, "link target of %d bytes", len(x.Target))
	}
	return nil
}

// inode makes the new inode.
func (x *Make) inode(c *change, dir *inode) (*inode, error) {
	n, err := x.born(c, dir)
	if err != nil {
		return nil, err
	}
	return n, x.inherit(c, n, dir)
}

// born makes the new inode as its maker wants it.
func (x *Make) born(c *change, dir *inode) (*inode, error) {
	no, err := x.number(c, dir)
	if err != nil {
		return nil, err
	}
	n := &inode{changed: true}
	if n.Attr = x.attr(dir.Ino, no, c.now); x.Type == TypeDir {
		n.next, n.cookie = no+1, firstCookie
	}
	c.inodes = append(c.inodes, n)
	return n, nil
}

// attr returns the new inode as its maker wants it.
func (x *Make) attr(dir, no Ino, now int64) Attr {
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
	if !x.mayWriteTo(dir) || dir.Links > MaxLinks || checkName(x.Name) != nil || x.check() != nil {
		return nil
	}
	a := x.attr(dir.Ino, no, now)
	if a.inheritGroup(x.caller(), dir); x.Type != TypeSymlink {
		a.Mode &^= x.Umask
	}
	dir.entered(&a, now)
	return &a
}

// inherit gives the new inode what it has from its directory.
func (x *Make) inherit(c *change, n, dir *inode) error {
	n.inheritGroup(x.caller(), &dir.Attr)
	if x.Type == TypeSymlink {
		return nil
	}
	err := c.inheritACL(n, dir, x.Umask)
	n.Plain = n.flags&flagXattr == 0
	return err
}

// number draws the number of a new inode, or takes the one that was promised.
func (x *Make) number(c *change, dir *inode) (Ino, error) {
	if x.Type == TypeDir && x.promised != 0 {
		return x.promised, c.reserved(x.promised)
	}
	if x.Type == TypeDir {
		return c.drawBlocks(c.layout.RegionFor(&dir.Attr, x.Name), 1)
	}
	if x.promised == 0 {
		c.retireBlock(dir)
	}
	no, err := c.fileNumber(dir)
	if err == nil && x.promised != 0 && no != x.promised {
		err = refuse(store.KindConflict, ReasonVersion, "%v, not %v", no, x.promised)
	}
	return no, err
}

// fileNumber draws the number of a new inode that is no directory.
func (c *change) fileNumber(dir *inode) (Ino, error) {
	if dir.next&blockMask == 0 {
		b, err := c.drawBlocks(c.layout.Region(dir.Ino), 1)
		if err != nil {
			return 0, err
		}
		dir.next = b + 1
	}
	dir.next++
	return dir.next - 1, nil
}

// inheritGroup applies the set-group-id bit of the directory: what is made in it
// has its group, and directories the bit too. A file does not get the bit for a
// group that its maker is not in.
func (a *Attr) inheritGroup(who *Caller, dir *Attr) {
	if dir.Mode&ModeSetGID == 0 {
		return
	}
	a.GID = dir.GID
	if a.Type == TypeDir {
		a.Mode |= ModeSetGID
	} else if a.Mode&0o010 != 0 && !who.super() && !who.in(a.GID) {
		a.Mode &^= ModeSetGID
	}
}

// inheritACL gives a new inode the permissions that the directory's default ACL
// leaves of those asked for, or the umask.
func (c *change) inheritACL(n, dir *inode, umask uint16) error {
	if dir.flags&flagDefault == 0 {
		n.Mode &^= umask
		return nil
	}
	def, err := c.acl(dir.Ino, xattrDefault)
	if err != nil {
		return err
	}
	own, mode := def.inherit(n.Mode)
	n.Mode = mode
	if !own.minimal() {
		n.flags |= flagACL | flagXattr
		c.put(colXattr, n.Ino, []byte(xattrAccess), &valueRec{own.format()})
	}
	if n.Type == TypeDir {
		n.flags |= flagDefault | flagXattr
		c.put(colXattr, n.Ino, []byte(xattrDefault), &valueRec{def.format()})
	}
	return nil
}
