package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Files move to other tiers in passes: a worker looks at all inodes, page by page, moves what is
// to be moved, and says where the next page begins. See package lifecycle.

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

func (l *Lifecycle) wire(c *wire.Coder) {
	l.Rules.wire(c)
	wire.Uvarint(c, &l.Since)
	wire.Uvarint(c, &l.Next)
	l.Counted.wire(c)
	wire.Uvarint(c, &l.Ended)
	l.Held.wire(c)
	wire.Uvarint(c, &l.Worker)
	wire.Uvarint(c, &l.At)
	c.Str(&l.Trouble, maxText)
}

// Due reports whether a pass is under way, or it is time for one.
func (l *Lifecycle) Due(now store.Time) bool {
	if l.Since == 0 || !l.any() && l.Held[TierIA]+l.Held[TierArchive] == 0 && l.Next == 0 {
		return false
	}
	return l.Next != 0 || now-l.Ended >= store.Time(l.Day/24)
}

type askLifecycle struct{}

func (*askLifecycle) wire(*wire.Coder) {}

func (*askLifecycle) read(v view) (wirer, error) { return v.lifecycle() }

func (v view) lifecycle() (*Lifecycle, error) {
	l, err := load[Lifecycle](v, colLifecycle, Root, nil, "lifecycle row")
	if l == nil {
		l = &Lifecycle{}
	}
	return l, err
}

// SetRules sets the rules. What is in a tier stays until they say otherwise.
type SetRules struct{ Rules }

func (x *SetRules) apply(c *change) (wirer, error) {
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	l, err := c.lifecycle()
	if err != nil {
		return nil, err
	}
	if !x.valid() {
		return nil, refuse(store.KindInvalid, ReasonArgument, "%d days to the archive and %d before", x.Archive, x.IA)
	}
	if !l.any() { // nobody has told of uses
		l.Since = c.at + store.Time(x.Day/24)
	}
	l.Rules = x.Rules
	c.put(colLifecycle, Root, nil, l)
	return nil, nil
}

// useAgain is after how long a mount asks again whether anybody wants to know of uses, in
// milliseconds: the 24th part of a day.
const useAgain = 3600_000

// Used tells which files were opened to be read or written.
type Used struct{ Inos []Ino }

func (x *Used) wire(c *wire.Coder) {
	wire.List(c, &x.Inos, MaxPage, func(n *Ino) { wire.Uvarint(c, n) })
}

// Heard says after how many milliseconds the same use is to be told again. If nobody wants to
// know, no use is, until then.
type Heard struct {
	Wanted bool
	Again  uint64
}

func (h *Heard) wire(c *wire.Coder) {
	c.Bool(&h.Wanted)
	wire.Uvarint(c, &h.Again)
}

// untold reports whether a use of a file is news.
func (v view) untold(r *inodeRec) (bool, error) {
	if r.Mapped < TierLeast {
		return false, nil
	}
	l, err := v.lifecycle()
	return err == nil && l.any() && l.At >= r.used+l.hears(), err
}

func (x *Used) apply(c *change) (wirer, error) {
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	l, err := c.lifecycle()
	if err != nil {
		return nil, err
	}
	if !l.any() {
		return &Heard{Again: useAgain}, nil
	}
	for _, n := range x.Inos {
		f, err := c.file(n)
		if k := store.KindOf(err); k == store.KindNotFound || k == store.KindInvalid || k == store.KindDenied {
			continue // it is gone, or no file that moves
		}
		if err != nil {
			return nil, err
		}
		r := f.tierRec
		r.used, r.back = c.at, r.tier != TierStandard
		f.setTier(r)
	}
	return &Heard{true, uint64(l.hears())}, nil
}
