package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
)

// Drop removes the file that a path leads to, and with Directory a directory: one that is not
// empty stays, implied, until what is in it is gone.
type Drop struct {
	By
	Path
	Expected
	Directory bool
}

func (x *Drop) wire(c *wire.Coder) {
	x.By.wire(c)
	x.Path.wire(c)
	x.Expected.wire(c)
	c.Bool(&x.Directory)
}

func (x *Drop) apply(c *change) (wirer, error) {
	c.who = x.user()
	if err := c.usable(); err != nil {
		return nil, err
	}
	places, err := c.reach(&x.Path, func(p *place) (Ino, error) { return 0, noEntry(p.dir.Ino, p.name) })
	if err != nil {
		return nil, err
	}
	p := places[len(places)-1]
	if p.entryRec == nil {
		return nil, noEntry(p.dir.Ino, p.name)
	}
	n, err := c.inode(p.ino)
	if err != nil {
		return nil, err
	}
	if x.Directory {
		err = n.directory()
	} else {
		err = n.regular()
	}
	if err == nil {
		err = x.Expected.check(p, n)
	}
	if err == nil {
		err = c.mayTake(p, n)
	}
	if err != nil {
		return nil, err
	}
	if n.Type == TypeDir && n.Size > 0 {
		n.flags |= flagImplied
		n.changed = true
		return nil, nil
	}
	return nil, c.vacate(places, n)
}
