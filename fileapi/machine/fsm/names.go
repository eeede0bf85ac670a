package fsm

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// namesIn returns how many names dir has of x.
func (c *change) namesIn(x *inode, dir machine.Ino) (uint32, error) {
	r, err := load[machine.CountRec](c.view, machine.ColParent, x.Ino, dir.Key(), "parent row")
	if err != nil || r == nil {
		return 0, err
	}
	return r.Names, nil
}

func (c *change) putNamesIn(x *inode, dir machine.Ino, n uint32) {
	if n == 0 {
		c.delete(machine.ColParent, x.Ino, dir.Key())
		return
	}
	c.put(machine.ColParent, x.Ino, dir.Key(), &machine.CountRec{Names: n})
}

// addName counts a further name of x, in dir.
func (c *change) addName(x *inode, dir machine.Ino) error {
	if x.Links >= machine.MaxLinks {
		return machine.Refuse(store.KindTooLarge, machine.ReasonLinks, "%v", x.Ino)
	}
	n, err := c.namesIn(x, dir)
	if err != nil {
		return err
	}
	if x.Links == 1 {
		if dir == x.Parent {
			n = 1
		} else {
			c.putNamesIn(x, x.Parent, 1)
		}
	}
	c.putNamesIn(x, dir, n+1)
	x.Links++
	return nil
}

// dropName counts a name of x in dir less. It counts above another directory
// then, if that was its last name there.
func (c *change) dropName(x *inode, dir machine.Ino) error {
	n, err := c.namesIn(x, dir)
	if err != nil {
		return err
	}
	if n == 0 {
		return store.Errorf(store.KindCorrupt, "remove name", "%v has %d names, and none in %v", x.Ino, x.Links, dir)
	}
	x.Links--
	left := dir
	if n--; n == 0 {
		if left, err = c.anotherParent(x, dir); err != nil {
			return err
		}
		c.delete(machine.ColParent, x.Ino, dir.Key())
	}
	switch {
	case x.Links == 1:
		c.delete(machine.ColParent, x.Ino, left.Key())
		c.recharge(x, left)
	case n > 0:
		c.putNamesIn(x, dir, n)
	case x.Parent == dir:
		c.recharge(x, left)
	}
	return nil
}

// anotherParent returns the first directory but one that has a name of x.
func (c *change) anotherParent(x *inode, but machine.Ino) (found machine.Ino, err error) {
	err = c.walk(machine.ColParent, x.Ino, nil, func(suffix, _ []byte) (bool, error) {
		if n := machine.Ino(binary.BigEndian.Uint64(suffix)); n != but {
			found = n
		}
		return found != 0, nil
	})
	if err == nil && found == 0 {
		err = store.Errorf(store.KindCorrupt, "find name", "%v has %d names, and only %v knows one", x.Ino, x.Links, but)
	}
	return found, err
}

// moveName counts a name of x in another directory than before.
func (c *change) moveName(x *inode, from, to machine.Ino) error {
	if from == to {
		return nil
	}
	if x.Type == machine.TypeDir || x.Links == 1 {
		c.recharge(x, to)
		return nil
	}
	there, err := c.namesIn(x, to)
	if err != nil {
		return err
	}
	here, err := c.namesIn(x, from)
	if err != nil {
		return err
	}
	c.putNamesIn(x, from, here-1)
	c.putNamesIn(x, to, there+1)
	if x.Parent == from && here == 1 {
		c.recharge(x, to)
	}
	return nil
}

// unname takes the name p from x. open says that the caller's session has it open.
func (c *change) unname(x *inode, p *place, open bool) error {
	if err := c.alter(x); err != nil {
		return err
	}
	if x.Type != machine.TypeDir && x.Links > 1 {
		if err := c.dropName(x, p.dir.Ino); err != nil {
			return err
		}
		_, err := c.discard(x, p)
		return err
	}
	x.Links = 0
	return c.abandon(x, p, open)
}
