package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyMakeUnnamed(x *machine.MakeUnnamed, c *change) (machine.Wirer, error) {
	dir, err := c.dir(x.Dir)
	if err != nil {
		return nil, err
	}
	if err := c.settled(dir); err != nil {
		return nil, err
	}
	if err := c.may(c.who, &dir.InodeRec, machine.MayWrite|machine.MayExec); err != nil {
		return nil, err
	}
	if dir.Links == 0 {
		return nil, machine.Refuse(store.KindNotFound, machine.ReasonName, "%v was removed", x.Dir)
	}
	n, err := makeInode(&machine.Make{Caller: x.Caller, Type: machine.TypeFile, Mode: x.Mode, Umask: x.Umask}, c, dir)
	if err != nil {
		return nil, err
	}
	dir.changed = true // a number was drawn; no lease covers that
	n.Links, n.Parent = 0, machine.Root
	n.Flags |= machine.FlagOpen
	c.opened(n.Ino, x.Session)
	c.charge(machine.Root, 0, 1)
	c.chargeUser(n.UID, 0, 1)
	return &n.Attr, nil
}

func applyLinkUnnamed(x *machine.LinkUnnamed, c *change) (machine.Wirer, error) {
	n, err := c.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	if n.Links > 0 || n.Type != machine.TypeFile {
		return applyLink(&x.Link, c)
	}
	p, err := c.place(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	if p.EntryRec != nil {
		return nil, machine.Refuse(store.KindExists, machine.ReasonExists, "%q in %v", x.Name, x.Dir)
	}
	if err := c.may(c.who, &p.dir.InodeRec, machine.MayWrite); err != nil {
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
	if n.Flags&machine.FlagOpen != 0 {
		n.Flags &^= machine.FlagOpen
		return nil
	}
	row := machine.BE64(0, uint64(n.Ino))
	orphan, err := load[mark](c.view, machine.ColOrphan, c.layout.Region(n.Ino), row, "orphan row")
	if err != nil {
		return err
	}
	if orphan == nil {
		return machine.Refuse(store.KindNotFound, machine.ReasonName, "%v was removed", n.Ino)
	}
	c.delete(machine.ColOrphan, c.layout.Region(n.Ino), row)
	return nil
}
