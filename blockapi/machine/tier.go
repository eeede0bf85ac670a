package machine

import (
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// TierStatus is the last step of a snapshot between the tiers. Numbers are
// stored.
type TierStatus uint8

// The steps, as the EC2 API names them. Behind each that is in progress are those of its
// completion and of its failure.
const (
	TierNone            TierStatus = 0
	ArchivalInProgress  TierStatus = 1
	ArchivalCompleted   TierStatus = 2
	ArchivalFailed      TierStatus = 3
	TemporaryInProgress TierStatus = 4
	TemporaryCompleted  TierStatus = 5
	TemporaryFailed     TierStatus = 6
	PermanentInProgress TierStatus = 7
	PermanentCompleted  TierStatus = 8
	PermanentFailed     TierStatus = 9
	maxTemporaryDays               = 180
)

// Tier is where a snapshot's data is kept.
type Tier struct {
	Status   TierStatus
	Since    store.Time // of the status
	Archived store.Time // when it was archived last
	Days     uint32     // of a temporary restore
	Until    store.Time // when a temporary restore ends; 0: none
}

func (t *Tier) wire(c *wire.Coder) {
	wire.Enum(c, &t.Status, PermanentFailed)
	if t.Status == TierNone {
		return
	}
	wireTime(c, &t.Since)
	wireTime(c, &t.Archived)
	wire.U32(c, &t.Days)
	wireTime(c, &t.Until)
}

// Standard reports whether the snapshot is in the standard tier.
func (t *Tier) Standard() bool {
	switch t.Status {
	case TierNone, ArchivalInProgress, ArchivalFailed, PermanentCompleted:
		return true
	}
	return false
}

// Moving reports whether the snapshot is copied from one tier to the other.
func (t *Tier) Moving() bool {
	return t.Status == ArchivalInProgress || t.Status == TemporaryInProgress || t.Status == PermanentInProgress
}

// Readable reports whether volumes and copies can be made of the snapshot: it
// is in the standard tier, or restored from the archive for a while.
func (t *Tier) Readable() bool { return t.Standard() || t.Status == TemporaryCompleted }

// tierSteps are the steps that may be asked for behind each. From one in progress, its
// copy leads on.
var tierSteps = [...][]TierStatus{
	TierNone:            {ArchivalInProgress},
	ArchivalInProgress:  {},
	ArchivalCompleted:   {TemporaryInProgress, PermanentInProgress},
	ArchivalFailed:      {ArchivalInProgress},
	TemporaryInProgress: {},
	TemporaryCompleted:  {TemporaryCompleted, PermanentInProgress, ArchivalCompleted},
	TemporaryFailed:     {TemporaryInProgress, PermanentInProgress},
	PermanentInProgress: {},
	PermanentCompleted:  {ArchivalInProgress},
	PermanentFailed:     {TemporaryInProgress, PermanentInProgress},
}

// SetTier begins to take a snapshot to the other tier: a copy of its data is made in a
// branch of its own, and the flush that completes the copy changes the tier. From
// TemporaryCompleted, the same again changes the number of days, PermanentInProgress
// keeps the restored copy, and ArchivalCompleted ends a restore whose time is over.
type SetTier struct {
	Snapshot SnapshotID
	Status   TierStatus
	Days     uint32 // of TemporaryInProgress, or TemporaryCompleted again
}

func (x *SetTier) wire(c *wire.Coder) {
	wire.U32(c, &x.Snapshot)
	wire.Enum(c, &x.Status, PermanentFailed)
	wire.U32(c, &x.Days)
}

func (x *SetTier) apply(c *change) (wirer, error) {
	s, err := c.snapshot(x.Snapshot)
	if err != nil {
		return nil, err
	}
	if err := x.check(c, s); err != nil {
		return nil, err
	}
	p, err := c.place(s)
	if err != nil {
		return nil, err
	}
	to, surplus := x.Status, layer{}
	switch {
	case s.Tier.Status != TemporaryCompleted:
		class := store.ClassStandard
		if to == ArchivalInProgress {
			class = store.ClassEconomy
		}
		err = c.startTier(s, p, class)
	case to == PermanentInProgress:
		to = PermanentCompleted
		surplus, p.archive = p.archive, layer{}
	case to == ArchivalCompleted && p.archive != layer{}: // one from before there were copies has one place
		surplus, p.now, p.archive = p.now, p.archive, layer{}
	}
	if err != nil {
		return nil, err
	}
	s.Tier.step(to, x.Days, c.at)
	c.putSnapshot(s)
	c.putPlace(s, p)
	return s, c.letGo(surplus)
}

func (x *SetTier) check(c *change, s *Snapshot) error {
	old := s.Tier
	days := x.Status == TemporaryInProgress || x.Status == TemporaryCompleted
	switch {
	case !slices.Contains(tierSteps[old.Status], x.Status) || s.State != SnapshotCompleted:
		return refuse(store.KindConflict, ReasonState, "", "%v from tier status %d to %d", x.Snapshot, old.Status, x.Status)
	case days && (x.Days < 1 || x.Days > maxTemporaryDays):
		return refuse(store.KindInvalid, ReasonArchived, "a temporary restore has 1 to 180 days", "%v", x.Snapshot)
	case old.Status == TemporaryCompleted && x.Status == ArchivalCompleted && c.at < old.Until:
		return refuse(store.KindConflict, ReasonRetained, "the restore has not ended", "%v", x.Snapshot)
	}
	return nil
}

// step notes the next status; days are those of a temporary restore, if they change.
func (t *Tier) step(to TierStatus, days uint32, at store.Time) {
	if to == ArchivalCompleted && t.Status == ArchivalInProgress {
		t.Archived = at
	}
	if days > 0 {
		t.Days = days
	}
	t.Status, t.Since, t.Until = to, at, 0
	if to == TemporaryCompleted {
		t.Until = at + store.Time(t.Days)*day
	}
}
