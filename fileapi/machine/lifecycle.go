package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Lifecycle is what a filesystem's files are kept by, and how far the pass is.
//
// Format 1 of its row: u8 format | uvarint days to IA, days to archive | u8 back | uvarint a day |
// uvarint since | uvarint next | counts | uvarint ended | counts | uvarint worker, at | trouble.
type Lifecycle struct {
	Rules
	Since store.Time // uses are known from then on; 0: there never were rules

	Next    Ino        // where the pass goes on; 0: none is under way
	Counted Tiers      // by the pass
	Ended   store.Time // when the last whole one did
	Held    Tiers      // as it has found them

	Worker  uint64
	At      store.Time // when it was last heard of
	Trouble string     // why a file could not be moved; empty: all could
}

func (l *Lifecycle) Wire(c *wire.Coder) {
	l.Rules.Wire(c)
	wire.Uvarint(c, &l.Since)
	wire.Uvarint(c, &l.Next)
	l.Counted.Wire(c)
	wire.Uvarint(c, &l.Ended)
	l.Held.Wire(c)
	wire.Uvarint(c, &l.Worker)
	wire.Uvarint(c, &l.At)
	c.Str(&l.Trouble, MaxText)
}

// Due reports whether a pass is under way, or it is time for one.
func (l *Lifecycle) Due(now store.Time) bool {
	if l.Since == 0 || !l.Any() && l.Held[TierIA]+l.Held[TierArchive] == 0 && l.Next == 0 {
		return false
	}
	return l.Next != 0 || now-l.Ended >= store.Time(l.Day/24)
}

type AskLifecycle struct{}

func (*AskLifecycle) Wire(*wire.Coder) {}

// SetRules sets the rules. What is in a tier stays until they say otherwise.
type SetRules struct{ Rules }

// Used tells which files were opened to be read or written.
type Used struct{ Inos []Ino }

func (x *Used) Wire(c *wire.Coder) {
	wire.List(c, &x.Inos, MaxPage, func(n *Ino) { wire.Uvarint(c, n) })
}

// Heard says after how many milliseconds the same use is to be told again. If nobody wants to
// know, no use is, until then.
type Heard struct {
	Wanted bool
	Again  uint64
}

func (h *Heard) Wire(c *wire.Coder) {
	c.Bool(&h.Wanted)
	wire.Uvarint(c, &h.Again)
}
