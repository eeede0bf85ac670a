package machine

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/internal/wire"
)

// askLookup finds an entry's inode. It needs search permission on the directory.
type askLookup struct {
	Caller
	Dir  Ino
	Name string
}

func (x *askLookup) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, maxText)
}

func (x *askLookup) read(v view) (wirer, error) {
	if err := checkName(x.Name); err != nil {
		return nil, err
	}
	d, err := v.inode(x.Dir)
	if err != nil {
		return nil, err
	}
	if err := d.directory(); err != nil {
		return nil, err
	}
	if err := v.settled(d, x.Session); err != nil {
		return nil, err
	}
	if err := v.may(x.caller(), d, MayExec); err != nil {
		return nil, err
	}
	e, err := v.entry(x.Dir, x.Name)
	if err != nil {
		return nil, err
	}
	if e == nil {
		return nil, noEntry(x.Dir, x.Name)
	}
	r, err := v.inode(e.ino)
	if err == nil {
		err = v.settled(r, x.Session)
	}
	if err != nil {
		return nil, err
	}
	return &r.Attr, nil
}

// askAttr reads an inode, and checks an access to it if one is wanted.
type askAttr struct {
	Caller
	Ino  Ino
	Want Access
}

func (x *askAttr) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.Upto(c, &x.Want, MayExec|MayWrite|MayRead)
}

func (x *askAttr) read(v view) (wirer, error) {
	r, err := v.inode(x.Ino)
	if err == nil {
		err = v.settled(r, x.Session)
	}
	if err != nil {
		return nil, err
	}
	return &r.Attr, v.may(x.caller(), r, x.Want)
}

// Entry is an entry of a directory. Cookie is where a listing goes on behind it.
type Entry struct {
	Cookie uint64
	Ino    Ino
	Type   Type
	Name   string
	Attr   *Attr // if the listing was to have attributes
}

// Entries are a page of a directory, in the order of their making.
type Entries struct {
	List []Entry
	End  bool // there are no more
}

func (e *Entries) wire(c *wire.Coder) {
	wire.List(c, &e.List, MaxPage, func(x *Entry) {
		wire.Uvarint(c, &x.Cookie)
		wire.Uvarint(c, &x.Ino)
		wire.Upto(c, &x.Type, TypeBlock)
		c.Str(&x.Name, MaxName)
		with := x.Attr != nil
		c.Bool(&with)
		if with && c.Reading {
			x.Attr = &Attr{}
		}
		if with {
			x.Attr.wire(c)
		}
	})
	c.Bool(&e.End)
}

// askEntries lists a directory behind a cookie. It needs no permission: who has
// opened a directory may read on.
type askEntries struct {
	Dir     Ino
	After   uint64
	Max     uint32
	Attrs   bool
	Session SessionID
}

func (x *askEntries) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Dir)
	wire.Uvarint(c, &x.After)
	wire.Upto(c, &x.Max, MaxPage)
	known := x.Session != 0
	if c.Bools(&x.Attrs, &known); known {
		wire.Uvarint(c, &x.Session)
	}
}

func (x *askEntries) read(v view) (wirer, error) {
	d, err := v.inode(x.Dir)
	if err != nil {
		return nil, err
	}
	if err := d.directory(); err != nil {
		return nil, err
	}
	if err := v.settled(d, x.Session); err != nil {
		return nil, err
	}
	out := &Entries{List: make([]Entry, 0, min(uint64(x.Max), d.Size)), End: true}
	size := 0
	if x.After == ^uint64(0) {
		return out, nil
	}
	err = v.walk(colOrder, x.Dir, be64(x.After+1), func(suffix, value []byte) (bool, error) {
		if len(out.List) == int(x.Max) || size > pageBytes {
			out.End = false
			return true, nil
		}
		var o orderRec
		if err := decodeRow(value, &o, "order row"); err != nil {
			return true, err
		}
		e := Entry{Cookie: binary.BigEndian.Uint64(suffix), Ino: o.ino, Type: o.typ, Name: o.name}
		size += len(o.name) + 16
		if x.Attrs {
			r, err := v.inode(o.ino)
			if err != nil {
				return true, err
			}
			if v.settled(r, x.Session) == nil { // else who wants them asks for that one
				e.Attr = &r.Attr
			}
			size += 64 + len(r.Target)
		}
		out.List = append(out.List, e)
		return false, nil
	})
	return out, err
}
