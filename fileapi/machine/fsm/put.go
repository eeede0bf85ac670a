package fsm

import (
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyPut(x *machine.Put, c *change) (machine.Wirer, error) {
	c.who = x.User()
	if err := c.usable(); err != nil { // it may have been ended
		return nil, err
	}
	places, err := c.reach(&x.Path, c.imply)
	if err != nil {
		return nil, err
	}
	p := places[len(places)-1]
	var old *inode
	if p.EntryRec != nil {
		old, err = c.inode(p.Ino)
		if err != nil {
			return nil, err
		}
	}
	if err := checkExpected(&x.Expected, p, old); err != nil {
		return nil, err
	}
	if x.Directory {
		return putDirectory(x, c, p, old)
	}
	n, err := putFile(x, c, p, old)
	if err != nil {
		return nil, err
	}
	return &n.Attr, nil
}

func putDirectory(x *machine.Put, c *change, p *place, old *inode) (machine.Wirer, error) {
	switch {
	case old == nil:
		n, err := c.mkdir(p)
		if err != nil {
			return nil, err
		}
		return &n.Attr, nil
	case old.Type != machine.TypeDir:
		return nil, machine.Refuse(store.KindInvalid, machine.ReasonNotDir, "%q in %v", p.name, p.dir.Ino)
	case old.Flags&machine.FlagImplied != 0:
		old.Flags &^= machine.FlagImplied
		old.changed = true
	}
	return &old.Attr, nil
}

// putFile puts the new file in its place.
func putFile(x *machine.Put, c *change, p *place, old *inode) (*inode, error) {
	if err := checkPut(x, c, p, old); err != nil {
		return nil, err
	}
	m := &machine.Make{Caller: *c.who, Type: machine.TypeFile, Mode: 0o666, Umask: defaultUmask}
	n, err := putContents(x, c, m, p)
	if err != nil {
		return nil, err
	}
	if old == nil {
		err = inherit(m, c, n, p.dir)
	} else {
		err = c.succeed(n, old, p)
	}
	if err != nil {
		return nil, err
	}
	n.SetTag(x.Tag)
	for i := range x.Xattrs {
		a := &x.Xattrs[i]
		c.put(machine.ColXattr, n.Ino, []byte(a.Name), &machine.ValueRec{Value: a.Value})
		n.Flags, n.Plain = n.Flags|machine.FlagXattr, false
	}
	return n, c.enter(p, n)
}

// checkPut applies the rules of permission, and bounds what the file is given.
func checkPut(x *machine.Put, c *change, p *place, old *inode) error {
	size := 0
	for _, a := range x.Xattrs {
		if !strings.HasPrefix(a.Name, "user.") || len(a.Name) == len("user.") {
			return machine.Refuse(store.KindInvalid, machine.ReasonSupport, "attribute %q", a.Name)
		}
		size += len(a.Name) + len(a.Value)
	}
	switch {
	case size > machine.MaxXattrs:
		return machine.Refuse(store.KindNoSpace, machine.ReasonXattrSpace, "attributes of %q", p.name)
	case old == nil:
		return c.may(c.who, &p.dir.InodeRec, machine.MayWrite)
	}
	if err := old.Regular(); err != nil {
		return err
	}
	if err := c.mayTake(p, old); err != nil {
		return err
	}
	return c.may(c.who, &old.InodeRec, machine.MayWrite)
}

// putContents returns the new inode with its bytes. It counts in its directory from here on.
func putContents(x *machine.Put, c *change, m *machine.Make, p *place) (*inode, error) {
	if x.From != "" {
		return putStaged(x, c, p)
	}
	n, err := bornInode(m, c, p.dir)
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
			return nil, machine.Refuse(store.KindInvalid, machine.ReasonBlob, "an empty blob")
		}
		if err := c.data.lay(n, piece{off: n.Size, len: b.Len, ref: b.Ref, home: x.Home}); err != nil {
			return nil, err
		}
		n.Size += uint64(b.Len)
	}
	return n, nil
}

// putStaged takes a file out of its stage, and ends that.
func putStaged(x *machine.Put, c *change, p *place) (*inode, error) {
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
	chown(&machine.SetAttr{Caller: *c.who, Set: machine.SetUID | machine.SetGID, UID: old.UID, GID: old.GID}, c, n)
	n.Mode = old.Mode &^ (machine.ModeSetUID | machine.ModeSetGID)
	if old.Flags&machine.FlagACL != 0 {
		a, err := c.acl(old.Ino, machine.XattrAccess)
		if err != nil {
			return err
		}
		n.Flags = n.Flags | machine.FlagACL | machine.FlagXattr
		n.Plain = false
		c.put(machine.ColXattr, n.Ino, []byte(machine.XattrAccess), &machine.ValueRec{Value: a.Format()})
	}
	if err := c.leave(p); err != nil {
		return err
	}
	p.replaced = true
	return c.unname(old, p, false)
}
