package machine

import (
	"strings"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// By is the user who does what needs no session: he holds no locks and no leases, has
// nothing open, and is in no further group.
type By struct{ UID, GID uint32 }

func (b *By) wire(c *wire.Coder) {
	wire.Uvarint(c, &b.UID)
	wire.Uvarint(c, &b.GID)
}

func (b *By) user() *Caller { return &Caller{UID: b.UID, GID: b.GID} }

// Path leads from a directory over others to a name. Links are not followed, so it leads to
// nothing outside of the directory. A command makes the directories on the way that are
// missing. Such a one is implied: it goes when a Drop takes the last that is in it. If
// anybody else does that, it stays, as if he had made it.
type Path struct {
	Dir   Ino
	Names []string // at least one
}

func (p *Path) wire(c *wire.Coder) {
	wire.Uvarint(c, &p.Dir)
	wire.List(c, &p.Names, MaxPath, func(s *string) { c.Str(s, MaxPath) })
	c.Require(len(p.Names) > 0)
}

func (p *Path) String() string { return strings.Join(p.Names, "/") }

// follow returns what a path leads to. What is missing on the way, or no directory, is
// [ReasonName].
func (v view) follow(who *Caller, p *Path) (*inodeRec, error) {
	at, err := v.inode(p.Dir)
	for _, name := range p.Names {
		if err == nil {
			err = checkName(name)
		}
		if err == nil && at.Type != TypeDir {
			err = noEntry(p.Dir, p.String())
		}
		if err == nil {
			err = v.settled(at, nobodys)
		}
		if err == nil {
			err = v.may(who, at, MayExec)
		}
		if err != nil {
			return nil, err
		}
		e, err := v.entry(at.Ino, name)
		if err == nil && e == nil {
			err = noEntry(p.Dir, p.String())
		}
		if err != nil {
			return nil, err
		}
		if at, err = v.inode(e.ino); err != nil {
			return nil, err
		}
	}
	return at, err
}

// reach returns the places that a path leads over, the last being that of its name. What is
// missing on the way is given to missing, which makes it or fails.
func (c *change) reach(x *Path, missing func(*place) (Ino, error)) ([]*place, error) {
	places := make([]*place, 0, len(x.Names))
	at := x.Dir
	for i, name := range x.Names {
		p, err := c.place(at, name)
		if err != nil {
			return nil, err
		}
		places = append(places, p)
		switch {
		case i == len(x.Names)-1:
		case p.entryRec == nil:
			if at, err = missing(p); err != nil {
				return nil, err
			}
		case p.typ != TypeDir:
			return nil, refuse(store.KindInvalid, ReasonNotDir, "%q in %v", name, at)
		default:
			at = p.ino
		}
	}
	return places, nil
}

// imply makes a directory because something is to be in it.
func (c *change) imply(p *place) (Ino, error) {
	n, err := c.mkdir(p)
	if err != nil {
		return 0, err
	}
	n.flags |= flagImplied
	return n.Ino, nil
}

// defaultUmask is what a path's directories and files are made with.
const defaultUmask = 0o022

func (c *change) mkdir(p *place) (*inode, error) {
	x := &Make{Caller: *c.who, Dir: p.dir.Ino, Name: p.name, Type: TypeDir, Mode: ModePerm, Umask: defaultUmask, Exclusive: true}
	m, err := x.apply(c)
	if err != nil {
		return nil, err
	}
	return c.inode(m.(*Made).Ino)
}

// vacate removes x, which has the last of the places, and then each directory above that was
// only there for what is now gone, if the caller may.
func (c *change) vacate(places []*place, x *inode) error {
	for i := len(places) - 1; ; i-- {
		p := places[i]
		goes := i > 0 && p.dir.flags&flagImplied != 0 && p.dir.Size == 1
		if err := c.leave(p); err != nil {
			return err
		}
		if err := c.unname(x, p, false); err != nil || !goes {
			return err
		}
		switch err := c.mayTake(places[i-1], p.dir); {
		case store.Is(err, store.KindDenied):
			return nil
		case err != nil:
			return err
		}
		x = p.dir
	}
}

// State is which bytes something has. They are others if either number is.
type State struct {
	Ino  Ino    // 0: there is nothing
	Data uint64 // see [Attr]
}

func (s *State) wire(c *wire.Coder) {
	wire.Uvarint(c, &s.Ino)
	wire.Uvarint(c, &s.Data)
}

// Expected is the state that a command wants to find; nil: any.
type Expected struct{ *State }

func (x *Expected) wire(c *wire.Coder) {
	given := x.State != nil
	c.Bool(&given)
	if given && c.Reading {
		x.State = &State{}
	}
	if given {
		x.State.wire(c)
	}
}

// check compares what is expected with what has the place p, nil if nothing has.
func (x *Expected) check(p *place, n *inode) error {
	if x.State == nil || n == nil && x.Ino == 0 || n != nil && *x.State == (State{n.Ino, n.Data}) {
		return nil
	}
	return refuse(store.KindConflict, ReasonVersion, "%q in %v", p.name, p.dir.Ino)
}
