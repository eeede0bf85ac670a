package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Copy is what the cluster copies into a branch, in order: its flushed LSN is the
// chunk that the copy has reached, so a flush that does not follow the last one is
// refused as every other is. The flush that reaches the end of the source makes the
// branch what it is for, so nobody sees half of it.
//
// Format 1: u8 format | u64 source family | u32 source | u32 held | u32 into | u32
// size GiB | u64 pages | u8 class | why it failed.
type Copy struct {
	// Source is the snapshot that is copied, of Family, and Held the one that is
	// read: another of the same moment, that stays until the copy ends.
	Family store.NS
	Source SnapshotID
	Held   SnapshotID
	// Into is the snapshot of this family that is completed by the copy, or that
	// goes to another tier with it. 0: the branch becomes a volume.
	Into   SnapshotID
	Size   uint32 // of the source, GiB
	Pages  uint64 // of the source that are not zeroes
	Class  store.Class
	Failed string // why it has ended too early; empty: it has not

	// Branch is what is filled, Copied its pages so far. They are not stored here.
	Branch Branch
	Copied uint64
}

func (x *Copy) wire(c *wire.Coder) {
	wire.U64(c, &x.Family)
	wire.U32(c, &x.Source)
	wire.U32(c, &x.Held)
	wire.U32(c, &x.Into)
	wire.U32(c, &x.Size)
	wire.U64(c, &x.Pages)
	wire.Enum(c, &x.Class, store.ClassOneZone)
	c.Str(&x.Failed, maxText)
}

// End returns the chunk behind the last one of the source.
func (x *Copy) End() uint32 { return x.Size * gibChunks }

// Percent returns how much is copied.
func (x *Copy) Percent() int {
	if x.Pages == 0 {
		return 0
	}
	return int(min(99, 100*x.Copied/x.Pages))
}

// From returns what is read for the copy.
func (x *Copy) From(family store.NS) Target {
	if x.Family == family {
		return Target{Branch: x.Branch, Snapshot: x.Held}
	}
	return Target{Snapshot: x.Held}
}

// wireCopy codes a copy, or that there is none, with what its row does not have.
func wireCopy(c *wire.Coder, x **Copy) {
	there := *x != nil
	c.Bool(&there)
	if !there {
		return
	}
	if c.Reading {
		*x = &Copy{}
	}
	(*x).wire(c)
	wire.U32(c, &(*x).Branch)
	wire.U64(c, &(*x).Copied)
}

// copy reads what is, or was, copied into a branch; nil if nothing.
func (v view) copy(b Branch) (*Copy, error) {
	x, err := load[Copy](v, colCopy, b.suffix(), "copy row")
	if x != nil {
		x.Branch = b
	}
	return x, err
}

// progress is copy with how far it is.
func (v view) progress(b Branch) (*Copy, error) {
	x, err := v.copy(b)
	if x == nil || err != nil {
		return nil, err
	}
	r, err := v.branch(b)
	if err == nil {
		x.Copied = r.mapped
	}
	return x, err
}

// StartCopy makes a volume, or a snapshot, into which another family's snapshot is
// copied: by Flush with the epoch of the new branch, whose LSNs are chunks.
type StartCopy struct {
	Token string
	Copy
	// Volume is what the volume is like; of a snapshot, only size and encryption
	// count.
	Volume     Attributes
	IsSnapshot bool
	Snapshot   SnapshotAttributes
}

func (x *StartCopy) wire(c *wire.Coder) {
	c.Str(&x.Token, maxText)
	x.Copy.wire(c)
	x.Volume.wire(c)
	c.Bool(&x.IsSnapshot)
	x.Snapshot.wire(c)
}

func (x *StartCopy) token() string { return x.Token }

func (x *StartCopy) request() wirer {
	r := *x
	r.Held, r.Pages, r.Volume.Encryption.Wrapped = 0, 0, nil
	return &r
}

func (x *StartCopy) apply(c *change) (wirer, error) {
	if old, err := c.repeated(); err != nil || old != nil {
		return old.created(), err
	}
	if err := x.check(); err != nil {
		return nil, err
	}
	if !x.IsSnapshot {
		b, _, err := c.startCopy(VolumeCreating, &x.Volume, &x.Copy)
		if err != nil {
			return nil, err
		}
		c.remember(b, 0)
		return &Created{Branch: b}, nil
	}
	x.Volume.User = x.Snapshot.Owner
	b, r, err := c.startCopy(VolumeFilling, &x.Volume, &x.Copy)
	if err != nil {
		return nil, err
	}
	s, err := c.newSnapshot(b, r, &x.Snapshot)
	if err != nil {
		return nil, err
	}
	s.Size, s.Encryption = x.Volume.Size, x.Volume.Encryption
	c.putSnapshot(s)
	c.putBranch(b, r)
	x.Into = s.ID
	c.put(colCopy, b.suffix(), &x.Copy)
	return &Created{b, s.ID}, nil
}

func (x *StartCopy) check() error {
	if x.Size < 1 || x.Size > typeRules[TypeGP3].maxSize || x.Volume.Size < x.Size {
		return refuse(store.KindInvalid, ReasonSize, "at least the size of the source", "%d GiB from %d", x.Volume.Size, x.Size)
	}
	if x.IsSnapshot {
		return nil
	}
	if err := x.Volume.complete(); err != nil {
		return err
	}
	return checkTags(x.Volume.Tags)
}

// copyEpoch is that of a branch while it is copied to. Who puts blocks has none.
const copyEpoch = 1

// startCopy makes a branch that is copied to.
func (c *change) startCopy(state VolumeState, a *Attributes, x *Copy) (Branch, *branchRec, error) {
	b, err := c.newBranch(state, a, nil, 0)
	if err != nil {
		return 0, nil, err
	}
	r, err := c.branch(b)
	if err != nil {
		return 0, nil, err
	}
	r.epoch = copyEpoch
	c.putBranch(b, r)
	c.put(colCopy, b.suffix(), x)
	return b, r, nil
}
