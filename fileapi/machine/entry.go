package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// entryRec is an entry of a directory, found by its name.
//
// Format 1: u8 format | uvarint ino | uvarint type | uvarint cookie.
type entryRec struct {
	ino    Ino
	typ    Type
	cookie uint64
}

func (e *entryRec) wire(c *wire.Coder) {
	wire.Uvarint(c, &e.ino)
	wire.Upto(c, &e.typ, TypeBlock)
	wire.Uvarint(c, &e.cookie)
}

// orderRec is the same entry, found by its cookie.
//
// Format 1: u8 format | uvarint ino | uvarint type | name.
type orderRec struct {
	ino  Ino
	typ  Type
	name string
}

func (o *orderRec) wire(c *wire.Coder) {
	wire.Uvarint(c, &o.ino)
	wire.Upto(c, &o.typ, TypeBlock)
	c.Str(&o.name, MaxName)
}

// firstCookie leaves room for "." and "..", which are not stored.
const firstCookie = 3

func checkName(name string) error {
	switch {
	case len(name) > MaxName:
		return refuse(store.KindTooLarge, ReasonLong, "name of %d bytes", len(name))
	case name == "" || name == "." || name == "..":
		return refuse(store.KindInvalid, ReasonArgument, "name %q", name)
	}
	for i := range len(name) {
		if name[i] == '/' || name[i] == 0 {
			return refuse(store.KindInvalid, ReasonArgument, "name %q", name)
		}
	}
	return nil
}

func noEntry(dir Ino, name string) error {
	return refuse(store.KindNotFound, ReasonName, "%q in %v", name, dir)
}

// entry returns the entry of a name, nil if there is none.
func (v view) entry(dir Ino, name string) (*entryRec, error) {
	return load[entryRec](v, colEntry, dir, []byte(name), "entry row")
}

// place is a name in a directory that a command looks at.
type place struct {
	dir  *inode
	name string
	*entryRec

	// For the trash:
	dirMtime int64   // before the command
	remover  Remover // of the entry
	replaced bool    // another inode takes the name
}

// place looks a name up for a caller who is to change the directory. The entry is
// nil if there is none.
func (c *change) place(dir Ino, name string) (*place, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	d, err := c.dir(dir)
	if err != nil {
		return nil, err
	}
	if err := c.settled(d); err != nil {
		return nil, err
	}
	if err := c.may(c.who, &d.inodeRec, MayExec); err != nil {
		return nil, err
	}
	e, err := c.entry(dir, name)
	return &place{dir: d, name: name, entryRec: e, dirMtime: d.Mtime}, err
}

// existing is place for a name that must be there; it returns its inode too.
func (c *change) existing(dir Ino, name string) (*place, *inode, error) {
	p, err := c.place(dir, name)
	if err != nil {
		return nil, nil, err
	}
	if p.entryRec == nil {
		return nil, nil, noEntry(dir, name)
	}
	x, err := c.inode(p.ino)
	if store.ReasonOf(err) == ReasonStale {
		err = store.Errorf(store.KindCorrupt, "read entry", "%q in %v is %v, which is not there", name, dir, p.ino)
	}
	return p, x, err
}

// enter makes the place an entry of x. A removed directory takes none. A place that was an entry
// keeps its cookie, so that who lists the directory meanwhile finds the name once.
func (c *change) enter(p *place, x *inode) error {
	d := p.dir
	if d.Links == 0 && d.flags&flagStage == 0 {
		return noEntry(d.Ino, p.name)
	}
	if err := c.alterData(d); err != nil {
		return err
	}
	cookie := d.cookie
	if p.entryRec != nil {
		cookie = p.cookie
	} else {
		d.cookie++
	}
	c.put(colEntry, d.Ino, []byte(p.name), &entryRec{x.Ino, x.Type, cookie})
	c.put(colOrder, d.Ino, be64(cookie), &orderRec{x.Ino, x.Type, p.name})
	d.Size++
	if x.Type == TypeDir {
		if d.Links > MaxLinks {
			return refuse(store.KindTooLarge, ReasonLinks, "%v", d.Ino)
		}
		d.Links++
	}
	return nil
}

// leave removes the entry of the place.
func (c *change) leave(p *place) error {
	d := p.dir
	c.delete(colEntry, d.Ino, []byte(p.name))
	c.delete(colOrder, d.Ino, be64(p.cookie))
	d.Size--
	if p.typ == TypeDir {
		d.Links--
	}
	return c.alterData(d)
}
