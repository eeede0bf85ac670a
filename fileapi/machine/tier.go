package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Tier is how the bytes of a file are kept. Numbers are stored.
type Tier uint8

// The tiers.
const (
	TierStandard Tier = 0
	TierIA       Tier = 1 // infrequent access
	TierArchive  Tier = 2
	TierCount         = 3
)

// String returns what the tier is called, as by Amazon EFS.
func (t Tier) String() string { return [...]string{"standard", "ia", "archive"}[t] }

// Class returns the storage class of the tier's blobs.
func (t Tier) Class() store.Class {
	return [...]store.Class{store.ClassStandard, store.ClassEconomy, store.ClassArchive}[t]
}

// TierLeast is how many bytes a file has at least that moves to another tier: a smaller one
// would gain nothing.
const TierLeast = 128 << 10

// Tiers counts bytes by their tier.
type Tiers [TierCount]uint64

func (t *Tiers) Wire(c *wire.Coder) {
	for i := range t {
		wire.Uvarint(c, &t[i])
	}
}

// TierRec is what an inode's row says of a file that was used, or moved, since the filesystem
// has rules. It is no attribute: nobody is asked for a lease when it changes.
type TierRec struct {
	Tier    Tier
	Settled uint64     // Version when all bytes were in the tier
	Used    store.Time // last, about; 0: not since it was made
	Back    bool       // it was used since it is in the tier
}

func (r *TierRec) Wire(c *wire.Coder) {
	wire.Upto(c, &r.Tier, TierCount-1)
	wire.Uvarint(c, &r.Settled)
	wire.Uvarint(c, &r.Used)
	c.Bool(&r.Back)
}

// Rules say when files move to another tier, by the days in which nobody has used them.
type Rules struct {
	IA      uint32 // 0: never
	Archive uint32 // 0: never
	Back    bool   // to the standard tier, when they are used
	Day     uint32 // how long a day is, in milliseconds
}

func (r *Rules) Wire(c *wire.Coder) {
	wire.Upto(c, &r.IA, MaxIdle)
	wire.Upto(c, &r.Archive, MaxIdle)
	c.Bool(&r.Back)
	wire.Uvarint(c, &r.Day)
}

func (r *Rules) Valid() bool {
	return r.Day > 0 && (r.Archive == 0 || r.IA < r.Archive)
}

// Any reports whether files move.
func (r *Rules) Any() bool { return r.IA > 0 || r.Archive > 0 || r.Back }

// Hears returns after how long a use is to be told again. Files move so much later than the rules
// say, or one that is used all the time could move in between.
func (r *Rules) Hears() store.Time { return store.Time(r.Day / 4) }

// wants returns the tier in which a file should be that was last used at a time.
func (r *Rules) wants(f *TierRec, used, now store.Time) Tier {
	idle := now - used - r.Hears()
	over := func(days uint32) bool { return days > 0 && idle >= store.Time(days)*store.Time(r.Day) }
	switch {
	case over(r.Archive):
		return TierArchive
	case r.Back && f.Back:
		return TierStandard
	case over(r.IA):
		return max(f.Tier, TierIA)
	}
	return f.Tier
}
