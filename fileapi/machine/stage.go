package machine

import (
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Stage makes a directory that has no name: what is in it is seen by those who know its
// number, and is in no listing and no mount. It goes with all that is in it when its time is
// over, whatever becomes of who made it; see [Client.Reap].
type Stage struct {
	By
	Keep uint64 // how long, in milliseconds
	Note []byte // for who asks for stages
}

func (x *Stage) wire(c *wire.Coder) {
	x.By.wire(c)
	wire.Upto(c, &x.Keep, MaxTrash)
	c.Bytes(&x.Note, MaxXattr)
}

// StageID names a stage: when it goes, and its directory.
type StageID struct {
	End store.Time
	Dir Ino
}

func (s *StageID) wire(c *wire.Coder) {
	wire.Uvarint(c, &s.End)
	wire.Uvarint(c, &s.Dir)
}

func (s StageID) row() []byte { return be64(uint64(s.End), uint64(s.Dir)) }

// xattrNote has the note of a stage.
const xattrNote = "trusted.cairn.stage"

func (x *Stage) apply(c *change) (wirer, error) {
	c.who = x.user()
	root, err := c.dir(Root)
	if err != nil {
		return nil, err
	}
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	n, err := (&Make{Caller: *c.who, Type: TypeDir, Mode: 0o700}).born(c, root)
	if err != nil {
		return nil, err
	}
	n.Links = 0
	n.flags, n.Plain = n.flags|flagStage|flagXattr, false
	c.charge(Root, 0, 1)
	c.chargeUser(n.UID, 0, 1)
	c.put(colXattr, n.Ino, []byte(xattrNote), &valueRec{x.Note})
	id := &StageID{c.at + store.Time(x.Keep), n.Ino}
	c.put(colOrphan, c.layout.Region(n.Ino), id.row(), &mark{})
	return id, nil
}

// Unstage ends a stage.
type Unstage struct{ StageID }

func (x *Unstage) apply(c *change) (wirer, error) {
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	return nil, c.unstage(x.StageID)
}

// unstage lets a stage wait for its end like what has lost its name. It takes no more files.
func (c *change) unstage(id StageID) error {
	n, err := c.inode(id.Dir)
	if err != nil {
		return err
	}
	r, err := load[mark](c.view, colOrphan, c.layout.Region(id.Dir), id.row(), "orphan row")
	if err != nil {
		return err
	}
	if r == nil || n.flags&flagStage == 0 {
		return noStage(id)
	}
	n.flags &^= flagStage
	n.changed = true
	c.delete(colOrphan, c.layout.Region(id.Dir), id.row())
	c.put(colOrphan, c.layout.Region(id.Dir), be64(0, uint64(id.Dir)), &mark{})
	return nil
}

func noStage(id StageID) error { return refuse(store.KindNotFound, ReasonName, "stage %v", id.Dir) }

// clear takes a step in emptying a directory without a name.
func (c *change) clear(d *inode) error {
	var gone []*place
	err := c.walk(colEntry, d.Ino, nil, func(suffix, value []byte) (bool, error) {
		p := &place{dir: d, name: string(suffix), entryRec: &entryRec{}}
		gone = append(gone, p)
		return len(gone) == stepHeld, decodeRow(value, p.entryRec, "entry row")
	})
	for _, p := range gone {
		if err != nil {
			return err
		}
		var n *inode
		if n, err = c.inode(p.ino); err == nil {
			err = c.leave(p)
		}
		if err == nil {
			n.Links, n.changed = 0, true
			c.recharge(n, Root)
			c.put(colOrphan, c.layout.Region(n.Ino), be64(0, uint64(n.Ino)), &mark{})
		}
	}
	return err
}

// Staged is a stage with its note.
type Staged struct {
	StageID
	Since store.Time
	Note  []byte
}

// Stages are stages in the order of their ends.
type Stages struct {
	List []Staged
	Next *StageID // where to go on; nil: there are no more
}

func (l *Stages) wire(c *wire.Coder) {
	wire.List(c, &l.List, MaxPage, func(s *Staged) {
		s.StageID.wire(c)
		wire.Uvarint(c, &s.Since)
		c.Bytes(&s.Note, MaxXattr)
	})
	more := l.Next != nil
	c.Bool(&more)
	if more && c.Reading {
		l.Next = &StageID{}
	}
	if more {
		l.Next.wire(c)
	}
}

// askStages lists stages from one on.
type askStages struct {
	From StageID
	Max  uint32
}

func (x *askStages) wire(c *wire.Coder) {
	x.From.wire(c)
	wire.Upto(c, &x.Max, MaxPage)
}

func (x *askStages) read(v view) (wirer, error) {
	out, seen, size := &Stages{}, 0, 0
	err := v.eachIndexed(colOrphan, x.From.row(), func(suffix, _ []byte) (bool, error) {
		id := StageID{store.Time(suffix64(suffix, 0)), inoOf(suffix[8:])}
		if seen++; len(out.List) == int(x.Max) || seen > stepPaths || size > pageBytes {
			out.Next = &id
			return true, nil
		}
		n, err := v.inode(id.Dir)
		if err != nil || n.flags&flagStage == 0 {
			return err != nil, err
		}
		r, err := load[valueRec](v, colXattr, id.Dir, []byte(xattrNote), "attribute row")
		if err != nil || r == nil {
			return true, err
		}
		size += len(r.value)
		out.List = append(out.List, Staged{id, store.Time(n.Btime / 1e6), slices.Clone(r.value)})
		return false, nil
	})
	return out, err
}
