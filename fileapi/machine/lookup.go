package machine

import "github.com/cairn-storage/cairn/internal/wire"

// AskLookup finds an entry's inode. It needs search permission on the directory.
type AskLookup struct {
	Caller
	Dir  Ino
	Name string
}

func (x *AskLookup) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, MaxText)
}

// AskAttr reads an inode, and checks an access to it if one is wanted.
type AskAttr struct {
	Caller
	Ino  Ino
	Want Access
}

func (x *AskAttr) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.Upto(c, &x.Want, MayExec|MayWrite|MayRead)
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

func (e *Entries) Wire(c *wire.Coder) {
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
			x.Attr.Wire(c)
		}
	})
	c.Bool(&e.End)
}

// AskEntries lists a directory behind a cookie. It needs no permission: who has
// opened a directory may read on.
type AskEntries struct {
	Dir     Ino
	After   uint64
	Max     uint32
	Attrs   bool
	Session SessionID
}

func (x *AskEntries) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Dir)
	wire.Uvarint(c, &x.After)
	wire.Upto(c, &x.Max, MaxPage)
	known := x.Session != 0
	if c.Bools(&x.Attrs, &known); known {
		wire.Uvarint(c, &x.Session)
	}
}
