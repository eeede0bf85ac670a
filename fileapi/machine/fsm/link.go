package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyLink(x *machine.Link, c *change) (machine.Wirer, error) {
	p, err := c.place(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	n, err := c.inode(x.Ino)
	switch {
	case err != nil:
		return nil, err
	case p.EntryRec != nil:
		return nil, machine.Refuse(store.KindExists, machine.ReasonExists, "%q in %v", x.Name, x.Dir)
	case n.Type == machine.TypeDir:
		return nil, machine.Refuse(store.KindDenied, machine.ReasonOwner, "%v is a directory", x.Ino)
	case n.Links == 0:
		return nil, machine.Refuse(store.KindNotFound, machine.ReasonName, "%v has no name any more", x.Ino)
	}
	if err := c.may(c.who, &p.dir.InodeRec, machine.MayWrite); err != nil {
		return nil, err
	}
	if err := c.addName(n, x.Dir); err != nil {
		return nil, err
	}
	if err := c.alter(n); err != nil {
		return nil, err
	}
	return &n.Attr, c.enter(p, n)
}

func applyRemove(x *machine.Remove, c *change) (machine.Wirer, error) {
	return removeName(x, c, false)
}

// removeName removes an entry. With replaced, the trash records that another inode takes the name.
func removeName(x *machine.Remove, c *change, replaced bool) (machine.Wirer, error) {
	p, n, err := c.existing(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	if err := c.mayTake(p, n); err != nil {
		return nil, err
	}
	if err := p.replaceable(n, x.Directory); err != nil {
		return nil, err
	}
	if err := c.leave(p); err != nil {
		return nil, err
	}
	p.remover = x.Remover
	p.replaced = replaced
	if err := c.unname(n, p, x.Open); err != nil {
		return nil, err
	}
	return &machine.Removed{Ino: n.Ino, Links: n.Links}, nil
}

// mayTake checks that the caller may take the entry of n away.
func (c *change) mayTake(p *place, n *inode) error {
	if err := c.may(c.who, &p.dir.InodeRec, machine.MayWrite); err != nil {
		return err
	}
	return c.who.MayRemove(&p.dir.Attr, &n.Attr)
}

// replaceable checks that n, which has the place, can go: as an empty directory,
// or as something else.
func (p *place) replaceable(n *inode, directory bool) error {
	switch {
	case directory && n.Type != machine.TypeDir:
		return machine.Refuse(store.KindInvalid, machine.ReasonNotDir, "%q in %v", p.name, p.dir.Ino)
	case !directory && n.Type == machine.TypeDir:
		return machine.Refuse(store.KindInvalid, machine.ReasonIsDir, "%q in %v", p.name, p.dir.Ino)
	case directory && n.Size > 0:
		return machine.Refuse(store.KindNotEmpty, machine.ReasonNotEmpty, "%q in %v", p.name, p.dir.Ino)
	}
	return nil
}
