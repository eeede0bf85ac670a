package machine

import (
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

func (x *Stage) Wire(c *wire.Coder) {
	x.By.Wire(c)
	wire.Upto(c, &x.Keep, MaxTrash)
	c.Bytes(&x.Note, MaxXattr)
}

// StageID names a stage: when it goes, and its directory.
type StageID struct {
	End store.Time
	Dir Ino
}

func (s *StageID) Wire(c *wire.Coder) {
	wire.Uvarint(c, &s.End)
	wire.Uvarint(c, &s.Dir)
}

func (s StageID) Row() []byte { return BE64(uint64(s.End), uint64(s.Dir)) }

// Unstage ends a stage.
type Unstage struct{ StageID }

func NoStage(id StageID) error { return Refuse(store.KindNotFound, ReasonName, "stage %v", id.Dir) }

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

func (l *Stages) Wire(c *wire.Coder) {
	wire.List(c, &l.List, MaxPage, func(s *Staged) {
		s.StageID.Wire(c)
		wire.Uvarint(c, &s.Since)
		c.Bytes(&s.Note, MaxXattr)
	})
	more := l.Next != nil
	c.Bool(&more)
	if more && c.Reading {
		l.Next = &StageID{}
	}
	if more {
		l.Next.Wire(c)
	}
}

// AskStages lists stages from one on.
type AskStages struct {
	From StageID
	Max  uint32
}

func (x *AskStages) Wire(c *wire.Coder) {
	x.From.Wire(c)
	wire.Upto(c, &x.Max, MaxPage)
}

// Gather lays all bytes of files in a stage behind each other into another one there, from
// Off on. No data is copied.
type Gather struct {
	Stage StageID
	To    Ino
	Off   uint64
	From  []Ino // at most MaxGather, and not more than 16 GiB
}

func (x *Gather) Wire(c *wire.Coder) {
	x.Stage.Wire(c)
	wire.Uvarint(c, &x.To)
	wire.Uvarint(c, &x.Off)
	wire.List(c, &x.From, MaxGather, func(n *Ino) { wire.Uvarint(c, n) })
}
