package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// MakeUnnamed creates a file without a name, as open with O_TMPFILE does. It needs write permission
// on the directory, from which the file inherits its group and ACL. The file is like one that was
// removed while open: it counts for its owner and the filesystem but for no directory, and it is
// freed when the session announces it closed, or ends.
type MakeUnnamed struct {
	Caller
	Dir         Ino
	Mode, Umask uint16 // see [Make]
}

func (x *MakeUnnamed) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Dir)
	wire.Upto(c, &x.Mode, ModeAll)
	wire.Upto(c, &x.Umask, ModePerm)
}

func (x *MakeUnnamed) apply(c *change) (wirer, error) {
	dir, err := c.dir(x.Dir)
	if err != nil {
		return nil, err
	}
	if err := c.settled(dir); err != nil {
		return nil, err
	}
	if err := c.may(c.who, &dir.inodeRec, MayWrite|MayExec); err != nil {
		return nil, err
	}
	if dir.Links == 0 {
		return nil, refuse(store.KindNotFound, ReasonName, "%v was removed", x.Dir)
	}
	n, err := (&Make{Caller: x.Caller, Type: TypeFile, Mode: x.Mode, Umask: x.Umask}).inode(c, dir)
	if err != nil {
		return nil, err
	}
	dir.changed = true // a number was drawn; no lease covers that
	n.Links, n.Parent = 0, Root
	n.flags |= flagOpen
	c.opened(n.Ino, x.Session)
	c.charge(Root, 0, 1)
	c.chargeUser(n.UID, 0, 1)
	return &n.Attr, nil
}

// LinkUnnamed is a [Link] that can also give a file of [MakeUnnamed] its first name. The caller's
// kernel enforces O_EXCL.
type LinkUnnamed struct{ Link }

func (x *LinkUnnamed) apply(c *change) (wirer, error) {
	n, err := c.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	if n.Links > 0 || n.Type != TypeFile {
		return x.Link.apply(c)
	}
	p, err := c.place(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	if p.entryRec != nil {
		return nil, refuse(store.KindExists, ReasonExists, "%q in %v", x.Name, x.Dir)
	}
	if err := c.may(c.who, &p.dir.inodeRec, MayWrite); err != nil {
		return nil, err
	}
	if err := c.rescue(n); err != nil {
		return nil, err
	}
	n.Links = 1
	c.recharge(n, x.Dir)
	c.recount(n)
	if err := c.alter(n); err != nil {
		return nil, err
	}
	return &n.Attr, c.enter(p, n)
}

// rescue keeps a file without a name from being freed. If the session that created it has ended,
// the file is an orphan until Reap finds it open in the mount's next session. A file in the trash,
// or one that has only just been removed, is in neither state.
func (c *change) rescue(n *inode) error {
	if n.flags&flagOpen != 0 {
		n.flags &^= flagOpen
		return nil
	}
	row := be64(0, uint64(n.Ino))
	orphan, err := load[mark](c.view, colOrphan, c.layout.Region(n.Ino), row, "orphan row")
	if err != nil {
		return err
	}
	if orphan == nil {
		return refuse(store.KindNotFound, ReasonName, "%v was removed", n.Ino)
	}
	c.delete(colOrphan, c.layout.Region(n.Ino), row)
	return nil
}

// MakeUnnamed creates a file without a name.
func (c *Client) MakeUnnamed(ctx context.Context, x *MakeUnnamed) (*Attr, error) {
	var a Attr
	return &a, c.do(ctx, x.Dir, opMakeUnnamed, x, &a)
}

// LinkUnnamed gives a name to a file that may have none.
func (c *Client) LinkUnnamed(ctx context.Context, x *Link) (*Attr, error) {
	var a Attr
	return &a, c.do(ctx, x.Dir, opLinkUnnamed, &LinkUnnamed{*x}, &a)
}
