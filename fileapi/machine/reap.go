package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// ReapPlan says what the ranges are to remove. It stays valid, however late it is carried out.
type ReapPlan struct {
	Session  SessionID  // that is over; if there is one, the rest waits
	Before   store.Time // orphans with an earlier stamp go, and the trash is emptied; 0: neither
	Snapshot SnapshotID // that was deleted
	Now      store.Time
}

func (h *ReapPlan) Wire(c *wire.Coder) {
	wire.Uvarint(c, &h.Session)
	wire.Uvarint(c, &h.Before)
	wire.Uvarint(c, &h.Snapshot)
	wire.Uvarint(c, &h.Now)
}

// Survey returns the plan of a reap, or of a sweep.
type Survey struct{ Sweep bool }

func (x *Survey) Wire(c *wire.Coder) { c.Bool(&x.Sweep) }

// Tidy takes a step of the plan in one range.
type Tidy struct{ ReapPlan }

// Conclude follows when no range had more to do.
type Conclude struct {
	ReapPlan
	Waiting bool
}

func (x *Conclude) Wire(c *wire.Coder) {
	x.ReapPlan.Wire(c)
	c.Bool(&x.Waiting)
}

// Reaped is what a step of Reap did.
type Reaped struct {
	Inodes uint32 // that went
	More   bool
}

func (r *Reaped) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.Inodes)
	c.Bool(&r.More)
}

// Reap takes a step in removing what nobody can reach any more: what ended
// sessions held, inodes without a name, what was in the trash for its time, and what
// only deleted snapshots had. It
// ends sessions that are silent.
type Reap struct{}

func (*Reap) Wire(*wire.Coder) {}
