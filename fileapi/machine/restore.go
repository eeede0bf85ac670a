package machine

import (
	"bytes"
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Restore gives an inode in the trash the name back that it had last. The directory must be
// there: if it is in the trash too, it comes first. Unlike [RestoreName], every cluster version has it.
type Restore struct {
	Removed store.Time
	Ino     Ino
}

func (x *Restore) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Removed)
	wire.Uvarint(c, &x.Ino)
}

func (x *Restore) apply(c *change) (wirer, error) {
	row := lastNameRow(x.Removed, x.Ino)
	r, err := c.trashed(row)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, notInTrash(x.Ino)
	}
	_, err = c.restoreAt(x.Ino, r.dir, r.name)
	c.delete(colTrash, c.layout.Region(x.Ino), row)
	return nil, err
}

func notInTrash(n Ino) error { return refuse(store.KindNotFound, ReasonName, "%v in the trash", n) }

// trashed reads a row of the trash. It returns nil if there is none, or if it cannot be restored any more.
func (c *change) trashed(row []byte) (*trashRec, error) {
	r, err := load[trashRec](c.view, colTrash, c.layout.Region(inoOf(row[8:])), row, "trash row")
	if err != nil {
		return nil, err
	}
	t, err := c.trashTime()
	if err != nil || t.over(store.Time(suffix64(row, 0))) {
		return nil, err
	}
	return r, nil
}

// restoreAt gives an inode a name that is free, and returns the directory.
func (c *change) restoreAt(ino, dir Ino, name string) (*inode, error) {
	if c.ranges != nil && ino == ino.Home() {
		if err := c.postBeforeMove(Root, dir); err != nil {
			return nil, err
		}
	}
	p, err := c.freePlace(dir, name)
	if err != nil {
		return nil, err
	}
	n, err := c.inode(ino)
	if err != nil {
		return nil, err
	}
	if n.Links > 0 {
		if err := c.addName(n, dir); err != nil {
			return nil, err
		}
	} else {
		n.Links = 1
		if n.Type == TypeDir {
			n.Links = 2
		}
		c.recharge(n, dir)
		c.recount(n)
	}
	if err := c.enter(p, n); err != nil {
		return nil, err
	}
	return p.dir, c.alter(n)
}

func (c *change) freePlace(dir Ino, name string) (*place, error) {
	p, err := c.place(dir, name)
	if err == nil && p.entryRec != nil {
		err = hinted(refuse(store.KindExists, ReasonExists, "%q", name), "rename what has the name now")
	}
	return p, err
}

// TrashKey identifies a name in the trash.
type TrashKey struct {
	Removed store.Time
	Ino     Ino
	Dir     Ino
	Name    string
}

// RestoreName takes any name out of the trash, and gives its inode a name that is free. The names
// of one inode can be restored in any order.
type RestoreName struct {
	TrashKey
	Last   store.Time // when the inode lost its last name, if it has none
	ToDir  Ino
	ToName string
	Mtime  int64 // that ToDir gets; 0: the current time
}

func (x *RestoreName) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Removed)
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, MaxName)
	wire.Uvarint(c, &x.Last)
	wire.Uvarint(c, &x.ToDir)
	c.Str(&x.ToName, maxText)
	wire.U64(c, &x.Mtime)
}

func (x *RestoreName) apply(c *change) (wirer, error) {
	if err := x.takeRow(c); err != nil {
		return nil, err
	}
	dir, err := c.restoreAt(x.Ino, x.ToDir, x.ToName)
	if err == nil && x.Mtime != 0 {
		dir.Mtime = x.Mtime
	}
	return nil, err
}

// takeRow deletes the name's row. If the inode is kept by the row of another name, that becomes a
// link row, because its expiry must no longer free the inode.
func (x *RestoreName) takeRow(c *change) error {
	region := c.layout.Region(x.Ino)
	lastRow := lastNameRow(x.Last, x.Ino)
	last, err := c.trashed(lastRow)
	if err != nil {
		return err
	}
	if last != nil {
		c.delete(colTrash, region, lastRow)
		if x.Last == x.Removed && last.dir == x.Dir && last.name == x.Name {
			return nil
		}
		c.put(colTrash, region, linkRow(x.Last, x.Ino, last.dir, last.name), last)
	}
	row := linkRow(x.Removed, x.Ino, x.Dir, x.Name)
	link, err := c.trashed(row)
	if err != nil {
		return err
	}
	n, err := c.view.inode(x.Ino)
	if err != nil {
		return err
	}
	if link == nil || last == nil && n.Links == 0 {
		return notInTrash(x.Ino)
	}
	c.delete(colTrash, region, row)
	return nil
}

// CopyDirectory makes an empty directory with the owner, mode and extended attributes of another.
// A restore to another path needs it for the directories that were never removed.
type CopyDirectory struct {
	From Ino
	Dir  Ino
	Name string
}

func (x *CopyDirectory) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.From)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, maxText)
}

func (x *CopyDirectory) apply(c *change) (wirer, error) {
	from, err := c.dir(x.From)
	if err != nil {
		return nil, err
	}
	p, err := c.freePlace(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	m := &Make{Caller: Caller{UID: from.UID, GID: from.GID}, Name: x.Name, Type: TypeDir}
	n, err := m.born(c, p.dir)
	if err != nil {
		return nil, err
	}
	n.Mode = from.Mode
	n.Plain = from.Plain
	n.flags = from.flags & (flagACL | flagDefault | flagXattr)
	err = c.walk(colXattr, from.Ino, nil, func(name, value []byte) (bool, error) {
		r := &valueRec{}
		c.put(colXattr, n.Ino, bytes.Clone(name), r)
		return false, decodeRow(bytes.Clone(value), r, "attribute row")
	})
	if err != nil {
		return nil, err
	}
	c.charge(x.Dir, 0, 1)
	c.chargeUser(n.UID, 0, 1)
	return &n.Attr, c.enter(p, n)
}

// Restore takes an inode out of the trash.
func (c *Client) Restore(ctx context.Context, x *Restore) error {
	return c.do(ctx, Root, opRestore, x, nil)
}

// RestoreName takes a name out of the trash. It needs cluster version 4.
func (c *Client) RestoreName(ctx context.Context, x *RestoreName) error {
	return c.do(ctx, x.ToDir, opRestoreName, x, nil)
}

// CopyDirectory makes a directory like another. It needs cluster version 4.
func (c *Client) CopyDirectory(ctx context.Context, x *CopyDirectory) (*Attr, error) {
	var a Attr
	return &a, c.do(ctx, x.Dir, opCopyDirectory, x, &a)
}
