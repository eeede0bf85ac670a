package machine

import (
	"unicode/utf8"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// SnapshotState is where a snapshot is in its life. Numbers are stored.
type SnapshotState uint8

// The states.
const (
	// SnapshotPending: its moment is fixed, but the rows do not show it yet: the
	// journal up to LSN is to be flushed, or blocks are put into it.
	SnapshotPending     SnapshotState = 0
	SnapshotCompleted   SnapshotState = 1
	SnapshotRecoverable SnapshotState = 2 // in the recycle bin
	SnapshotFailed      SnapshotState = 3 // what was to be put into it did not come; it has no data
)

// Snapshot is a volume at a moment.
//
// Format 1: u8 format | u32 branch | u32 seq | u64 LSN | u8 state | u64 started
// ms | u64 completed ms | u32 size GiB | u64 mapped pages | description | owner |
// tags | u32 source | encryption | u8 public | users | lock | tier | u64 kept in
// the recycle bin until | 16 B token. Format 2: the same; the state may be failed.
type Snapshot struct {
	ID          SnapshotID
	Branch      Branch // what it is a snapshot of
	Seq         Seq    // 0 while pending
	LSN         LSN    // what is flushed before it is completed
	State       SnapshotState
	Started     store.Time
	Completed   store.Time // or failed
	Size        uint32     // of the volume, GiB
	Mapped      uint64     // pages that are not zeroes
	Description string
	Owner       string
	Tags        []Tag
	Source      SnapshotID // what it was copied from, or its parent
	Encryption  Encryption
	Public      bool
	Users       []string // who may make volumes of it, ascending
	Lock        Lock
	Tier        Tier
	Until       store.Time // how long the recycle bin keeps it
	token       tokenHash

	// Copy is what completes it, or takes it to another tier; nil: nothing does. It is
	// not stored here.
	Copy *Copy
}

func (s *Snapshot) newer() bool { return s.State == SnapshotFailed }

func (s *Snapshot) wire(c *wire.Coder) {
	wire.U32(c, &s.Branch)
	wire.U32(c, &s.Seq)
	wire.U64(c, &s.LSN)
	wire.Enum(c, &s.State, SnapshotFailed)
	c.Require(c.Format >= formatV2 || s.State <= SnapshotRecoverable)
	wireTime(c, &s.Started)
	wireTime(c, &s.Completed)
	wire.U32(c, &s.Size)
	wire.U64(c, &s.Mapped)
	c.Str(&s.Description, maxText)
	c.Str(&s.Owner, maxName)
	wireTags(c, &s.Tags)
	wire.U32(c, &s.Source)
	s.Encryption.wire(c)
	c.Bool(&s.Public)
	wire.List(c, &s.Users, MaxShares, func(u *string) { c.Str(u, maxName) })
	s.Lock.wire(c)
	s.Tier.wire(c)
	wireTime(c, &s.Until)
	s.token.wire(c)
}

// FullSize returns the size of all its data, in bytes.
func (s *Snapshot) FullSize() int64 { return int64(s.Mapped) * PageSize }

// snapshot reads a snapshot.
func (v view) snapshot(id SnapshotID) (*Snapshot, error) {
	s, err := load[Snapshot](v, colSnapshot, id.suffix(), "snapshot row")
	if err != nil {
		return nil, err
	}
	if s == nil {
		return nil, refuse(store.KindNotFound, ReasonSnapshot, "", "%v", id)
	}
	s.ID = id
	return s, nil
}

// completed reads a snapshot whose data can be read.
func (v view) completed(id SnapshotID) (*Snapshot, error) {
	s, err := v.snapshot(id)
	switch {
	case err != nil:
		return nil, err
	case s.State != SnapshotCompleted:
		return nil, refuse(store.KindConflict, ReasonState, "it is pending or in the recycle bin", "%v", id)
	case !s.Tier.Readable():
		return nil, refuse(store.KindConflict, ReasonArchived, "restore it first", "%v", id)
	}
	return s, nil
}

func (c *change) putSnapshot(s *Snapshot) { c.put(colSnapshot, s.ID.suffix(), s) }

// snapshotSource makes a completed snapshot the beginning of a clone.
func (c *change) snapshotSource(id SnapshotID) (*source, error) {
	s, err := c.completed(id)
	if err != nil {
		return nil, err
	}
	p, err := c.place(s)
	return &source{p.now, s.Size, s.Mapped, &s.Encryption}, err
}

// SnapshotAttributes is what the creator of a snapshot says of it.
type SnapshotAttributes struct {
	Description string
	Owner       string
	Tags        []Tag
}

func (a *SnapshotAttributes) wire(c *wire.Coder) {
	c.Str(&a.Description, maxText)
	c.Str(&a.Owner, maxName)
	wireTags(c, &a.Tags)
}

func (a *SnapshotAttributes) check() error {
	if utf8.RuneCountInString(a.Description) > MaxDescription {
		return refuse(store.KindTooLarge, ReasonLimit, "a description has at most 255 characters", "description")
	}
	return checkTags(a.Tags)
}

// newSnapshot numbers a snapshot of a branch, whose record the caller stores.
func (c *change) newSnapshot(b Branch, r *branchRec, a *SnapshotAttributes) (*Snapshot, error) {
	if err := a.check(); err != nil {
		return nil, err
	}
	if r.snapshots >= MaxSnapshots {
		return nil, refuse(store.KindTooLarge, ReasonLimit, "at most 10,000 snapshots", "%v", b)
	}
	f, err := c.family()
	if err != nil {
		return nil, err
	}
	f.lastSnapshot++
	r.snapshots++
	s := &Snapshot{
		ID: f.lastSnapshot, Branch: b, Started: c.at, Description: a.Description, Owner: a.Owner, Tags: a.Tags, token: c.token,
	}
	c.remember(b, s.ID)
	return s, nil
}

// complete fixes s at the branch's present seq, which moves on.
func (c *change) complete(s *Snapshot, r *branchRec) error {
	s.State, s.Seq, s.Completed, s.Mapped = SnapshotCompleted, r.seq, c.at, r.mapped
	r.seq++
	c.putSnapshot(s)
	return c.pin(s.Branch, s.Seq)
}

// completeFlushed completes the pending snapshots that the flushed LSN has
// reached.
func (c *change) completeFlushed(b Branch, r *branchRec) error {
	for len(r.pending) > 0 && r.pending[0].LSN <= r.flushed {
		s, err := c.snapshot(r.pending[0].Snapshot)
		if err != nil {
			return err
		}
		r.pending = r.pending[1:]
		if err := c.complete(s, r); err != nil {
			return err
		}
	}
	return nil
}
