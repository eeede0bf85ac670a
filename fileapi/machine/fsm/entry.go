package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// firstCookie leaves room for "." and "..", which are not stored.
const firstCookie = 3

func noEntry(dir machine.Ino, name string) error {
	return machine.Refuse(store.KindNotFound, machine.ReasonName, "%q in %v", name, dir)
}

// entry returns the entry of a name, nil if there is none.
func (v view) entry(dir machine.Ino, name string) (*machine.EntryRec, error) {
	return load[machine.EntryRec](v, machine.ColEntry, dir, []byte(name), "entry row")
}

// place is a name in a directory that a command looks at.
type place struct {
	dir  *inode
	name string
	*machine.EntryRec

	// For the trash:
	dirMtime int64           // before the command
	remover  machine.Remover // of the entry
	replaced bool            // another inode takes the name
}

// place looks a name up for a caller who is to change the directory. The entry is
// nil if there is none.
func (c *change) place(dir machine.Ino, name string) (*place, error) {
	if err := machine.CheckName(name); err != nil {
		return nil, err
	}
	d, err := c.dir(dir)
	if err != nil {
		return nil, err
	}
	if err := c.settled(d); err != nil {
		return nil, err
	}
	if err := c.may(c.who, &d.InodeRec, machine.MayExec); err != nil {
		return nil, err
	}
	e, err := c.entry(dir, name)
	return &place{dir: d, name: name, EntryRec: e, dirMtime: d.Mtime}, err
}

// existing is place for a name that must be there; it returns its inode too.
func (c *change) existing(dir machine.Ino, name string) (*place, *inode, error) {
	p, err := c.place(dir, name)
	if err != nil {
		return nil, nil, err
	}
	if p.EntryRec == nil {
		return nil, nil, noEntry(dir, name)
	}
	x, err := c.inode(p.Ino)
	if store.ReasonOf(err) == machine.ReasonStale {
		err = store.Errorf(store.KindCorrupt, "read entry", "%q in %v is %v, which is not there", name, dir, p.Ino)
	}
	return p, x, err
}

// enter makes the place an entry of x. A removed directory takes none. A place that was an entry
// keeps its cookie, so that who lists the directory meanwhile finds the name once.
func (c *change) enter(p *place, x *inode) error {
	d := p.dir
	if d.Links == 0 && d.Flags&machine.FlagStage == 0 {
		return noEntry(d.Ino, p.name)
	}
	if err := c.alterData(d); err != nil {
		return err
	}
	cookie := d.Cookie
	if p.EntryRec != nil {
		cookie = p.Cookie
	} else {
		d.Cookie++
	}
	c.put(machine.ColEntry, d.Ino, []byte(p.name), &machine.EntryRec{Ino: x.Ino, Typ: x.Type, Cookie: cookie})
	c.put(machine.ColOrder, d.Ino, machine.BE64(cookie), &machine.OrderRec{Ino: x.Ino, Typ: x.Type, Name: p.name})
	d.Size++
	if x.Type == machine.TypeDir {
		if d.Links > machine.MaxLinks {
			return machine.Refuse(store.KindTooLarge, machine.ReasonLinks, "%v", d.Ino)
		}
		d.Links++
	}
	return nil
}

// leave removes the entry of the place.
func (c *change) leave(p *place) error {
	d := p.dir
	c.delete(machine.ColEntry, d.Ino, []byte(p.name))
	c.delete(machine.ColOrder, d.Ino, machine.BE64(p.Cookie))
	d.Size--
	if p.Typ == machine.TypeDir {
		d.Links--
	}
	return c.alterData(d)
}
