package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// StartSnapshot makes a snapshot that is not taken of a volume: blocks are put
// into it, by Flush with epoch 0 and LSNs 0 on its branch, and CompleteSnapshot
// closes it. DeleteSnapshot gives it up, and so does FailSnapshot when nothing was put for
// too long. What is not put is as in the parent.
type StartSnapshot struct {
	Token      string
	Size       uint32 // GiB
	Parent     SnapshotID
	Encryption Encryption // of one without a parent; else it is the parent's
	SnapshotAttributes
	Timeout uint32 // minutes; 0: the longest
}

func (x *StartSnapshot) newer() bool { return x.Timeout > 0 }

func (x *StartSnapshot) wire(c *wire.Coder) {
	c.Str(&x.Token, maxText)
	wire.U32(c, &x.Size)
	wire.U32(c, &x.Parent)
	x.Encryption.wire(c)
	x.SnapshotAttributes.wire(c)
	if c.Format >= formatV2 {
		wire.U32(c, &x.Timeout)
	}
}

func (x *StartSnapshot) token() string { return x.Token }

func (x *StartSnapshot) request() wirer {
	r := *x
	r.Encryption.Wrapped = nil
	return &r
}

func (x *StartSnapshot) apply(c *change) (wirer, error) {
	if old, err := c.repeated(); err != nil || old != nil {
		return old.created(), err
	}
	var src *source
	if x.Parent != 0 {
		var err error
		if src, err = c.snapshotSource(x.Parent); err != nil {
			return nil, err
		}
		x.Encryption = *src.encryption
	}
	if x.Size < 1 || x.Size > typeRules[TypeGP3].maxSize {
		return nil, refuse(store.KindInvalid, ReasonSize, "1 to 65,536 GiB", "%d GiB", x.Size)
	}
	if x.Timeout > MaxTimeout {
		return nil, refuse(store.KindInvalid, ReasonState, "a snapshot waits for its blocks for 4,320 minutes at most", "%d minutes", x.Timeout)
	}
	a := &Attributes{User: x.Owner, Spec: Spec{Size: x.Size}, Encryption: x.Encryption}
	b, err := c.newBranch(VolumeFilling, a, src, x.Parent)
	if err != nil {
		return nil, err
	}
	r, err := c.branch(b)
	if err != nil {
		return nil, err
	}
	r.lease, r.wait = c.at+timeout(x.Timeout), x.Timeout
	s, err := c.newSnapshot(b, r, &x.SnapshotAttributes)
	if err != nil {
		return nil, err
	}
	s.Size, s.Source, s.Encryption = x.Size, x.Parent, x.Encryption
	c.putSnapshot(s)
	c.putBranch(b, r)
	return &Created{b, s.ID}, nil
}

// CompleteSnapshot closes a snapshot that StartSnapshot made.
type CompleteSnapshot struct{ Snapshot SnapshotID }

func (x *CompleteSnapshot) wire(c *wire.Coder) { wire.U32(c, &x.Snapshot) }

func (x *CompleteSnapshot) apply(c *change) (wirer, error) {
	s, err := c.snapshot(x.Snapshot)
	if err != nil {
		return nil, err
	}
	r, err := c.branch(s.Branch)
	if err != nil {
		return nil, err
	}
	if r.state != VolumeFilling || r.epoch == copyEpoch {
		return nil, refuse(store.KindConflict, ReasonState, "it was not started, or is completed", "%v", x.Snapshot)
	}
	if err := c.completeFilled(s, r); err != nil {
		return nil, err
	}
	c.putBranch(s.Branch, r)
	return s, nil
}

// timeout is how long a snapshot waits for its next block.
func timeout(minutes uint32) store.Time {
	if minutes == 0 {
		minutes = MaxTimeout
	}
	return store.Time(minutes) * 60_000
}

// FailSnapshot gives up a snapshot that StartSnapshot made and that nothing was put into
// for its timeout. Its data goes with Sweep; itself it stays, to say what became of it,
// until it is deleted.
type FailSnapshot struct{ Snapshot SnapshotID }

func (x *FailSnapshot) wire(c *wire.Coder) { wire.U32(c, &x.Snapshot) }

func (x *FailSnapshot) apply(c *change) (wirer, error) {
	s, err := c.snapshot(x.Snapshot)
	if err != nil {
		return nil, err
	}
	r, err := c.branch(s.Branch)
	switch {
	case err != nil:
		return nil, err
	case s.State != SnapshotPending || r.state != VolumeFilling || c.at < r.lease:
		return nil, refuse(store.KindConflict, ReasonState, "it waits for no blocks, or not long enough", "%v", x.Snapshot)
	}
	vol, err := c.volume(s.Branch)
	if err != nil {
		return nil, err
	}
	c.forget(s.token)
	s.State, s.Completed, s.token = SnapshotFailed, c.at, tokenHash{}
	c.putSnapshot(s)
	r.snapshots--
	return nil, c.dropHead(s.Branch, r, vol)
}
