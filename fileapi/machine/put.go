package machine

import (
	"strings"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Put makes a file with all that is in it and gives it the name that a path leads to, in one
// step: others see what had the name before, or the whole file. It replaces a file if the
// user may write to that, and leaves it its owner, mode and ACL; who has the old one open
// keeps it, and its other names stay as they are.
type Put struct {
	By
	Path
	Expected
	// Directory makes a directory instead, which is there for itself from then on, if it was
	// implied before.
	Directory bool
	// Data, or else the whole Blobs, one behind the other, are the bytes. Home is the inode
	// under whose key the blobs were stored.
	Data  []byte // at most MaxInline
	Blobs []store.Placed
	Home  Ino
	// From, if set, is the name of a file in a stage, which is taken from there instead. The
	// stage ends.
	From  string
	Stage StageID
	// Tag is anything that is true as long as the bytes are these.
	Tag    string
	Xattrs []Xattr // of "user."
}

func (x *Put) wire(c *wire.Coder) {
	x.By.wire(c)
	x.Path.wire(c)
	x.Expected.wire(c)
	c.Bool(&x.Directory)
	c.Bytes(&x.Data, MaxInline)
	wirePlaced(c, &x.Blobs, MaxPut)
	wire.Uvarint(c, &x.Home)
	c.Str(&x.From, maxText)
	x.Stage.wire(c)
	c.Str(&x.Tag, MaxTag)
	wireXattrs(c, &x.Xattrs)
}

func (x *Put) apply(c *change) (wirer, error) {
	c.who = x.user()
	if err := c.usable(); err != nil { // it may have been ended
		return nil, err
	}
	places, err := c.reach(&x.Path, c.imply)
	if err != nil {
		return nil, err
	}
	p := places[len(places)-1]
	var old *inode
	if p.entryRec != nil {
		if old, err = c.inode(p.ino); err != nil {
			return nil, err
		}
	}
	if err := x.Expected.check(p, old); err != nil {
		return nil, err
	}
	if x.Directory {
		return x.directory(c, p, old)
	}
	n, err := x.file(c, p, old)
	if err != nil {
		return nil, err
	}
	return &n.Attr, nil
}

func (x *Put) directory(c *change, p *place, old *inode) (wirer, error) {
	switch {
	case old == nil:
		n, err := c.mkdir(p)
		if err != nil {
			return nil, err
		}
		return &n.Attr, nil
	case old.Type != TypeDir:
		return nil, refuse(store.KindInvalid, ReasonNotDir, "%q in %v", p.name, p.dir.Ino)
	case old.flags&flagImplied != 0:
		old.flags &^= flagImplied
		old.changed = true
	}
	return &old.Attr, nil
}

// file puts the new file in its place.
func (x *Put) file(c *change, p *place, old *inode) (*inode, error) {
	if err := x.check(c, p, old); err != nil {
		return nil, err
	}
	m := &Make{Caller: *c.who, Type: TypeFile, Mode: 0o666, Umask: defaultUmask}
	n, err := x.contents(c, m, p)
	if err != nil {
		return nil, err
	}
	if old == nil {
		err = m.inherit(c, n, p.dir)
	} else {
		err = c.succeed(n, old, p)
	}
	if err != nil {
		return nil, err
	}
	n.setTag(x.Tag)
	for i := range x.Xattrs {
		a := &x.Xattrs[i]
		c.put(colXattr, n.Ino, []byte(a.Name), &valueRec{a.Value})
		n.flags, n.Plain = n.flags|flagXattr, false
	}
	return n, c.enter(p, n)
}

// check applies the rules of permission, and bounds what the file is given.
func (x *Put) check(c *change, p *place, old *inode) error {
	size := 0
	for _, a := range x.Xattrs {
		if !strings.HasPrefix(a.Name, "user.") || len(a.Name) == len("user.") {
			return refuse(store.KindInvalid, ReasonSupport, "attribute %q", a.Name)
		}
		size += len(a.Name) + len(a.Value)
	}
	switch {
	case size > MaxXattrs:
		return refuse(store.KindNoSpace, ReasonXattrSpace, "attributes of %q", p.name)
	case old == nil:
		return c.may(c.who, &p.dir.inodeRec, MayWrite)
	}
	if err := old.regular(); err != nil {
		return err
	}
	if err := c.mayTake(p, old); err != nil {
		return err
	}
	return c.may(c.who, &old.inodeRec, MayWrite)
}

// contents returns the new inode with its bytes. It counts in its directory from here on.
func (x *Put) contents(c *change, m *Make, p *place) (*inode, error) {
	if x.From != "" {
		return x.staged(c, p)
	}
	n, err := m.born(c, p.dir)
	if err != nil {
		return nil, err
	}
	c.charge(p.dir.Ino, 0, 1)
	c.chargeUser(n.UID, 0, 1)
	if size := uint32(len(x.Data)); size > 0 {
		n.Size = uint64(size)
		return n, c.data.lay(n, piece{len: size, data: x.Data, size: size})
	}
	c.data.placed = x.Blobs
	for _, b := range x.Blobs {
		if b.Len == 0 {
			return nil, refuse(store.KindInvalid, ReasonBlob, "an empty blob")
		}
		if err := c.data.lay(n, piece{off: n.Size, len: b.Len, ref: b.Ref, home: x.Home}); err != nil {
			return nil, err
		}
		n.Size += uint64(b.Len)
	}
	return n, nil
}

// staged takes a file out of its stage, and ends that.
func (x *Put) staged(c *change, p *place) (*inode, error) {
	from, n, err := c.existing(x.Stage.Dir, x.From)
	if err != nil {
		return nil, err
	}
	if err := c.leave(from); err != nil {
		return nil, err
	}
	c.recharge(n, p.dir.Ino)
	n.Mode, n.Mtime, n.Btime = 0o666, c.now, c.now
	return n, c.unstage(x.Stage)
}

// succeed gives n what it keeps of the file that it replaces, which loses its name.
func (c *change) succeed(n, old *inode, p *place) error {
	(&SetAttr{Caller: *c.who, Set: SetUID | SetGID, UID: old.UID, GID: old.GID}).chown(c, n)
	n.Mode = old.Mode &^ (ModeSetUID | ModeSetGID)
	if old.flags&flagACL != 0 {
		a, err := c.acl(old.Ino, xattrAccess)
		if err != nil {
			return err
		}
		n.flags, n.Plain = n.flags|flagACL|flagXattr, false
		c.put(colXattr, n.Ino, []byte(xattrAccess), &valueRec{a.format()})
	}
	if err := c.leave(p); err != nil {
		return err
	}
	p.replaced = true
	return c.unname(old, p, false)
}
