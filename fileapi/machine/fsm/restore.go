package fsm

import (
	"bytes"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func notInTrash(n machine.Ino) error {
	return machine.Refuse(store.KindNotFound, machine.ReasonName, "%v in the trash", n)
}

// trashed reads a row of the trash. It returns nil if there is none, or if it cannot be restored any more.
func (c *change) trashed(row []byte) (*trashRec, error) {
	r, err := load[trashRec](c.view, machine.ColTrash, c.layout.Region(machine.InoOf(row[8:])), row, "trash row")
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
func (c *change) restoreAt(ino, dir machine.Ino, name string) (*inode, error) {
	if c.ranges != nil && ino == ino.Home() {
		if err := c.postBeforeMove(machine.Root, dir); err != nil {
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
		if n.Type == machine.TypeDir {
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

func (c *change) freePlace(dir machine.Ino, name string) (*place, error) {
	p, err := c.place(dir, name)
	if err == nil && p.EntryRec != nil {
		err = machine.Hinted(machine.Refuse(store.KindExists, machine.ReasonExists, "%q", name), "rename what has the name now")
	}
	return p, err
}

func applyRestoreName(x *machine.RestoreName, c *change) (machine.Wirer, error) {
	if err := takeTrashRow(x, c); err != nil {
		return nil, err
	}
	dir, err := c.restoreAt(x.Ino, x.ToDir, x.ToName)
	if err == nil && x.Mtime != 0 {
		dir.Mtime = x.Mtime
	}
	return nil, err
}

// takeTrashRow deletes the name's row. If the inode is kept by the row of another name, that becomes a
// link row, because its expiry must no longer free the inode.
func takeTrashRow(x *machine.RestoreName, c *change) error {
	region := c.layout.Region(x.Ino)
	lastRow := machine.LastNameRow(x.Last, x.Ino)
	last, err := c.trashed(lastRow)
	if err != nil {
		return err
	}
	if last != nil {
		c.delete(machine.ColTrash, region, lastRow)
		if x.Last == x.Removed && last.dir == x.Dir && last.name == x.Name {
			return nil
		}
		c.put(machine.ColTrash, region, machine.LinkRow(x.Last, x.Ino, last.dir, last.name), last)
	}
	row := machine.LinkRow(x.Removed, x.Ino, x.Dir, x.Name)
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
	c.delete(machine.ColTrash, region, row)
	return nil
}

func applyCopyDirectory(x *machine.CopyDirectory, c *change) (machine.Wirer, error) {
	from, err := c.dir(x.From)
	if err != nil {
		return nil, err
	}
	p, err := c.freePlace(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	m := &machine.Make{Caller: machine.Caller{UID: from.UID, GID: from.GID}, Name: x.Name, Type: machine.TypeDir}
	n, err := bornInode(m, c, p.dir)
	if err != nil {
		return nil, err
	}
	n.Mode = from.Mode
	n.Plain = from.Plain
	n.Flags = from.Flags & (machine.FlagACL | machine.FlagDefault | machine.FlagXattr)
	err = c.walk(machine.ColXattr, from.Ino, nil, func(name, value []byte) (bool, error) {
		r := &machine.ValueRec{}
		c.put(machine.ColXattr, n.Ino, bytes.Clone(name), r)
		return false, machine.DecodeRow(bytes.Clone(value), r, "attribute row")
	})
	if err != nil {
		return nil, err
	}
	c.charge(x.Dir, 0, 1)
	c.chargeUser(n.UID, 0, 1)
	return &n.Attr, c.enter(p, n)
}
