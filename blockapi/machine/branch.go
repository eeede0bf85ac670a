package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// VolumeState is where a volume is in its life. Numbers are stored.
type VolumeState uint8

// The states.
const (
	// VolumeActive: it can be attached and written. EC2 calls it available, or
	// in-use when it has attachments.
	VolumeActive VolumeState = 0
	// VolumeFilling: it is not a volume but the blocks of a snapshot that is
	// started, or copied, and not completed.
	VolumeFilling VolumeState = 1
	// VolumeRecoverable: it is in the recycle bin.
	VolumeRecoverable VolumeState = 2
	// VolumeDeleted: only its snapshots and clones need its rows.
	VolumeDeleted VolumeState = 3
	// VolumeCreating: a copy is made into it, see [StartCopy].
	VolumeCreating VolumeState = 4
)

// branchRec is the moving part of a volume.
//
// Format 1: u8 format | u8 state | u32 parent, u32 its seq | u32 seq | u64
// flushed LSN | u64 epoch | owner | u64 lease's end ms | u32 last segment | u64
// end LSN of the last sealed segment | u64 mapped pages | u64 stored pages |
// u32 snapshots | pending, each u32 snapshot, u64 LSN | u32 next chunk to
// flatten.
//
// Format 2: format 1 | u32 minutes to wait for blocks.
//
// Format 3: format 2 | u64 epoch of the last revert | reversions, each u32 seq, u32 source
// branch, u32 its seq, u32 next chunk.
type branchRec struct {
	state     VolumeState
	parent    Branch // 0: none
	parentSeq Seq
	seq       Seq // what the next flush writes
	flushed   LSN
	epoch     uint64
	owner     string // empty: none
	lease     store.Time
	segment   uint32 // the last one registered
	sealed    LSN    // where the last sealed segment ends
	mapped    uint64 // pages of the head that are not zeroes
	stored    uint64 // stretches of this branch, see liveRec
	snapshots uint32 // that are not deleted
	pending   []Pending
	flatten   uint32 // chunks below are independent of the parent
	// wait is how long a snapshot that is being filled waits for its next block, in
	// minutes; 0: the longest. It waits until lease.
	wait uint32

	reverted   uint64      // the epoch that the last revert began; 0: there was none
	reversions []reversion // oldest first
}

func (r *branchRec) needsV3() bool { return r.reverted != 0 }

func (r *branchRec) newer() bool { return r.wait > 0 }

func (r *branchRec) wire(c *wire.Coder) {
	wire.Enum(c, &r.state, VolumeCreating)
	wire.U32(c, &r.parent)
	wire.U32(c, &r.parentSeq)
	wire.U32(c, &r.seq)
	wire.U64(c, &r.flushed)
	wire.U64(c, &r.epoch)
	c.Str(&r.owner, maxName)
	wireTime(c, &r.lease)
	wire.U32(c, &r.segment)
	wire.U64(c, &r.sealed)
	wire.U64(c, &r.mapped)
	wire.U64(c, &r.stored)
	wire.U32(c, &r.snapshots)
	wire.List(c, &r.pending, MaxPending, func(p *Pending) {
		wire.U32(c, &p.Snapshot)
		wire.U64(c, &p.LSN)
	})
	wire.U32(c, &r.flatten)
	if c.Format >= formatV2 {
		wire.U32(c, &r.wait)
	}
	if c.Format >= formatV3 {
		wire.U64(c, &r.reverted)
		wire.List(c, &r.reversions, maxReversions, func(x *reversion) { x.wire(c) })
	}
}

// headLives reports whether the newest version of each chunk is wanted.
func (r *branchRec) headLives() bool { return r.state != VolumeDeleted }

// filling reports whether blocks are put into it, or a copy.
func (r *branchRec) filling() bool { return r.state == VolumeFilling || r.state == VolumeCreating }

func noVolume(b Branch) error {
	return refuse(store.KindNotFound, ReasonVolume, "", "%v", b)
}

// branch reads a volume's moving part, whatever its state.
func (v view) branch(b Branch) (*branchRec, error) {
	r, err := load[branchRec](v, colBranch, b.suffix(), "branch row")
	if err == nil && r == nil {
		err = noVolume(b)
	}
	return r, err
}

// head reads the moving part of a volume that has a head. To everything but
// snapshots and clones, a deleted volume is gone.
func (v view) head(b Branch) (*branchRec, error) {
	r, err := v.branch(b)
	if err == nil && !r.headLives() {
		err = noVolume(b)
	}
	return r, err
}

// active reads the moving part of a volume that is neither in the recycle bin
// nor being filled.
func (v view) active(b Branch) (*branchRec, error) {
	r, err := v.head(b)
	if err == nil && r.state != VolumeActive {
		err = refuse(store.KindConflict, ReasonState, "it is still being made, in the recycle bin, or not a volume", "%v", b)
	}
	return r, err
}

// owned reads the moving part of a volume that its owner of the given epoch
// wants to change (invariant 13).
func (v view) owned(b Branch, epoch uint64) (*branchRec, error) {
	r, err := v.active(b)
	switch {
	case err != nil:
		return nil, err
	case r.epoch != epoch:
		return nil, staleEpoch(b, r, epoch)
	case r.owner == "":
		return nil, refuse(store.KindPrecondition, ReasonOwner, "claim it first", "%v", b)
	}
	return r, nil
}

func staleEpoch(b Branch, r *branchRec, epoch uint64) error {
	return refuse(store.KindPrecondition, ReasonEpoch, "another owner took over; stop serving it", "%v epoch %d, now %d", b, epoch, r.epoch)
}

func (c *change) putBranch(b Branch, r *branchRec) { c.put(colBranch, b.suffix(), r) }
