package machine

import (
	"strings"

	"github.com/cairn-storage/cairn/internal/wire"
)

// By is the user who does what needs no session: he holds no locks and no leases, has
// nothing open, and is in no further group.
type By struct{ UID, GID uint32 }

func (b *By) Wire(c *wire.Coder) {
	wire.Uvarint(c, &b.UID)
	wire.Uvarint(c, &b.GID)
}

func (b *By) User() *Caller { return &Caller{UID: b.UID, GID: b.GID} }

// Path leads from a directory over others to a name. Links are not followed, so it leads to
// nothing outside of the directory. A command makes the directories on the way that are
// missing. Such a one is implied: it goes when a Drop takes the last that is in it. If
// anybody else does that, it stays, as if he had made it.
type Path struct {
	Dir   Ino
	Names []string // at least one
}

func (p *Path) Wire(c *wire.Coder) {
	wire.Uvarint(c, &p.Dir)
	wire.List(c, &p.Names, MaxPath, func(s *string) { c.Str(s, MaxPath) })
	c.Require(len(p.Names) > 0)
}

func (p *Path) String() string { return strings.Join(p.Names, "/") }

// State is which bytes something has. They are others if either number is.
type State struct {
	Ino  Ino    // 0: there is nothing
	Data uint64 // see [Attr]
}

func (s *State) Wire(c *wire.Coder) {
	wire.Uvarint(c, &s.Ino)
	wire.Uvarint(c, &s.Data)
}

// Expected is the state that a command wants to find; nil: any.
type Expected struct{ *State }

func (x *Expected) Wire(c *wire.Coder) {
	given := x.State != nil
	c.Bool(&given)
	if given && c.Reading {
		x.State = &State{}
	}
	if given {
		x.State.Wire(c)
	}
}

// File is what a path leads to, with all that a reader of it asks for.
type File struct {
	Attr
	Implied bool // see [Path]
	Untold  bool // who reads the file is to tell of it, see [Used]
	Tag     string
	Xattrs  []Xattr
	Map     Map // of the stretch that was asked for
}

func (f *File) Wire(c *wire.Coder) {
	f.Attr.Wire(c)
	c.Bools(&f.Implied, &f.Untold)
	c.Str(&f.Tag, MaxTag)
	wireXattrs(c, &f.Xattrs)
	f.Map.Wire(c)
}

// OpenPath opens what a path leads to for reading, and asks for the map of a stretch.
type OpenPath struct {
	By
	Path
	Off uint64
	Len uint64
	// Suffix, if it is not 0, is how many bytes before the end of the file are wanted instead.
	Suffix uint64
}

type AskFile struct{ OpenPath }

func (x *AskFile) Wire(c *wire.Coder) {
	x.By.Wire(c)
	x.Path.Wire(c)
	wire.Uvarint(c, &x.Off)
	wire.Uvarint(c, &x.Len)
	wire.Uvarint(c, &x.Suffix)
}
