package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyMake(x *machine.Make, c *change) (machine.Wirer, error) {
	p, err := c.place(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	if p.EntryRec != nil {
		return makeExisting(x, c, p)
	}
	if err := c.may(c.who, &p.dir.InodeRec, machine.MayWrite); err != nil {
		return nil, err
	}
	if err := x.Check(); err != nil {
		return nil, err
	}
	n, err := makeInode(x, c, p.dir)
	if err != nil {
		return nil, err
	}
	if err := c.enter(p, n); err != nil {
		return nil, err
	}
	c.charge(p.dir.Ino, 0, 1)
	c.chargeUser(n.UID, 0, 1)
	return &machine.Made{Attr: n.Attr}, nil
}

func makeExisting(x *machine.Make, c *change, p *place) (machine.Wirer, error) {
	if x.Exclusive || x.Type != machine.TypeFile {
		return nil, machine.Refuse(store.KindExists, machine.ReasonExists, "%q in %v", x.Name, x.Dir)
	}
	n, err := c.inode(p.Ino)
	if err != nil {
		return nil, err
	}
	if n.Type == machine.TypeDir {
		return nil, machine.Refuse(store.KindInvalid, machine.ReasonIsDir, "%q in %v", x.Name, x.Dir)
	}
	return &machine.Made{Attr: n.Attr, Existed: true}, nil
}

// makeInode makes the new inode.
func makeInode(x *machine.Make, c *change, dir *inode) (*inode, error) {
	n, err := bornInode(x, c, dir)
	if err != nil {
		return nil, err
	}
	return n, inherit(x, c, n, dir)
}

// bornInode makes the new inode as its maker wants it.
func bornInode(x *machine.Make, c *change, dir *inode) (*inode, error) {
	no, err := inodeNumber(x, c, dir)
	if err != nil {
		return nil, err
	}
	n := &inode{changed: true}
	n.Attr = x.Attr(dir.Ino, no, c.now)
	if x.Type == machine.TypeDir {
		n.Next, n.Cookie = no+1, firstCookie
	}
	c.inodes = append(c.inodes, n)
	return n, nil
}

// inherit gives the new inode what it has from its directory.
func inherit(x *machine.Make, c *change, n, dir *inode) error {
	n.InheritGroup(x.Sender(), &dir.Attr)
	if x.Type == machine.TypeSymlink {
		return nil
	}
	err := c.inheritACL(n, dir, x.Umask)
	n.Plain = n.Flags&machine.FlagXattr == 0
	return err
}

// inodeNumber draws the number of a new inode, or takes the one that was promised.
func inodeNumber(x *machine.Make, c *change, dir *inode) (machine.Ino, error) {
	if x.Type == machine.TypeDir && x.Promised != 0 {
		return x.Promised, c.reserved(x.Promised)
	}
	if x.Type == machine.TypeDir {
		return c.drawBlocks(c.layout.RegionFor(&dir.Attr, x.Name), 1)
	}
	if x.Promised == 0 {
		c.retireBlock(dir)
	}
	no, err := c.fileNumber(dir)
	if err == nil && x.Promised != 0 && no != x.Promised {
		err = machine.Refuse(store.KindConflict, machine.ReasonVersion, "%v, not %v", no, x.Promised)
	}
	return no, err
}

// fileNumber draws the number of a new inode that is no directory.
func (c *change) fileNumber(dir *inode) (machine.Ino, error) {
	if dir.Next&machine.BlockMask == 0 {
		b, err := c.drawBlocks(c.layout.Region(dir.Ino), 1)
		if err != nil {
			return 0, err
		}
		dir.Next = b + 1
	}
	dir.Next++
	return dir.Next - 1, nil
}

// inheritACL gives a new inode the permissions that the directory's default ACL
// leaves of those asked for, or the umask.
func (c *change) inheritACL(n, dir *inode, umask uint16) error {
	if dir.Flags&machine.FlagDefault == 0 {
		n.Mode &^= umask
		return nil
	}
	def, err := c.acl(dir.Ino, machine.XattrDefault)
	if err != nil {
		return err
	}
	own, mode := def.Inherit(n.Mode)
	n.Mode = mode
	if !own.Minimal() {
		n.Flags |= machine.FlagACL | machine.FlagXattr
		c.put(machine.ColXattr, n.Ino, []byte(machine.XattrAccess), &machine.ValueRec{Value: own.Format()})
	}
	if n.Type == machine.TypeDir {
		n.Flags |= machine.FlagDefault | machine.FlagXattr
		c.put(machine.ColXattr, n.Ino, []byte(machine.XattrDefault), &machine.ValueRec{Value: def.Format()})
	}
	return nil
}

func applyCreate(x *machine.Create, c *change) (machine.Wirer, error) {
	r, err := applyMake(&x.Make, c)
	if err != nil {
		return nil, err
	}
	out := &machine.Created{Made: *r.(*machine.Made)}
	d, err := c.inode(x.Dir)
	if err != nil {
		return nil, err
	}
	out.Dir = d.Attr
	if out.Existed {
		return out, nil
	}
	n, err := c.inode(out.Ino)
	if err != nil {
		return nil, err
	}
	return out, grantLease(&machine.Lease{Caller: x.Caller}, c, n)
}
