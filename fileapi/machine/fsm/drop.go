package fsm

import "github.com/cairn-storage/cairn/fileapi/machine"

func applyDrop(x *machine.Drop, c *change) (machine.Wirer, error) {
	c.who = x.User()
	if err := c.usable(); err != nil {
		return nil, err
	}
	places, err := c.reach(&x.Path, func(p *place) (machine.Ino, error) { return 0, noEntry(p.dir.Ino, p.name) })
	if err != nil {
		return nil, err
	}
	p := places[len(places)-1]
	if p.EntryRec == nil {
		return nil, noEntry(p.dir.Ino, p.name)
	}
	n, err := c.inode(p.Ino)
	if err != nil {
		return nil, err
	}
	if x.Directory {
		err = n.Directory()
	} else {
		err = n.Regular()
	}
	if err == nil {
		err = checkExpected(&x.Expected, p, n)
	}
	if err == nil {
		err = c.mayTake(p, n)
	}
	if err != nil {
		return nil, err
	}
	if n.Type == machine.TypeDir && n.Size > 0 {
		n.Flags |= machine.FlagImplied
		n.changed = true
		return nil, nil
	}
	return nil, c.vacate(places, n)
}
