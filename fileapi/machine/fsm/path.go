package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// follow returns what a path leads to. What is missing on the way, or no directory, is
// [machine.ReasonName].
func (v view) follow(who *machine.Caller, p *machine.Path) (*machine.InodeRec, error) {
	at, err := v.inode(p.Dir)
	for _, name := range p.Names {
		if err == nil {
			err = machine.CheckName(name)
		}
		if err == nil && at.Type != machine.TypeDir {
			err = noEntry(p.Dir, p.String())
		}
		if err == nil {
			err = v.settled(at, nobodys)
		}
		if err == nil {
			err = v.may(who, at, machine.MayExec)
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
		at, err = v.inode(e.Ino)
		if err != nil {
			return nil, err
		}
	}
	return at, err
}

// reach returns the places that a path leads over, the last being that of its name. What is
// missing on the way is given to missing, which makes it or fails.
func (c *change) reach(x *machine.Path, missing func(*place) (machine.Ino, error)) ([]*place, error) {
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
		case p.EntryRec == nil:
			if at, err = missing(p); err != nil {
				return nil, err
			}
		case p.Typ != machine.TypeDir:
			return nil, machine.Refuse(store.KindInvalid, machine.ReasonNotDir, "%q in %v", name, at)
		default:
			at = p.Ino
		}
	}
	return places, nil
}

// imply makes a directory because something is to be in it.
func (c *change) imply(p *place) (machine.Ino, error) {
	n, err := c.mkdir(p)
	if err != nil {
		return 0, err
	}
	n.Flags |= machine.FlagImplied
	return n.Ino, nil
}

// defaultUmask is what a path's directories and files are made with.
const defaultUmask = 0o022

func (c *change) mkdir(p *place) (*inode, error) {
	x := &machine.Make{Caller: *c.who, Dir: p.dir.Ino, Name: p.name, Type: machine.TypeDir, Mode: machine.ModePerm, Umask: defaultUmask, Exclusive: true}
	m, err := applyMake(x, c)
	if err != nil {
		return nil, err
	}
	return c.inode(m.(*machine.Made).Ino)
}

// vacate removes x, which has the last of the places, and then each directory above that was
// only there for what is now gone, if the caller may.
func (c *change) vacate(places []*place, x *inode) error {
	for i := len(places) - 1; ; i-- {
		p := places[i]
		goes := i > 0 && p.dir.Flags&machine.FlagImplied != 0 && p.dir.Size == 1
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

// checkExpected compares what is expected with what has the place p, nil if nothing has.
func checkExpected(x *machine.Expected, p *place, n *inode) error {
	if x.State == nil || n == nil && x.Ino == 0 || n != nil && *x.State == (machine.State{Ino: n.Ino, Data: n.Data}) {
		return nil
	}
	return machine.Refuse(store.KindConflict, machine.ReasonVersion, "%q in %v", p.name, p.dir.Ino)
}
