package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Volume is what there is to know about a volume.
type Volume struct {
	Branch Branch
	State  VolumeState
	Attributes
	Created      store.Time
	Source       SnapshotID // of a clone of a snapshot
	Attachments  []Attachment
	Modification Modification
	AutoEnableIO bool
	Impaired     bool
	Until        store.Time // how long the recycle bin keeps it

	Epoch   uint64
	Owner   string     // empty: none
	Lease   store.Time // before which another owner needs force
	Flushed LSN
	Sealed  LSN // where the last sealed segment ends
	Seq     Seq

	Mapped    uint64 // pages that are not zeroes
	Stored    uint64 // pages that it and its snapshots keep, each version once
	Snapshots uint32
	Depth     uint32 // how many parents a read may have to ask; see FlattenDepth

	Reservations Reservations
	Copy         *Copy  // what is copied into it, or was, from another family; nil: nothing
	Reverted     uint64 // the epoch that its last [Revert] began; 0: there was none
}

func (v *Volume) needsV3() bool { return v.Reverted != 0 || v.Reservations.needsV3() }

func (v *Volume) newer() bool { return v.Reservations.newer() }

// Referenced returns how many bytes of the volume are not zeroes.
func (v *Volume) Referenced() int64 { return int64(v.Mapped) * PageSize }

// Used returns how many bytes the volume keeps with its snapshots, what it
// shares with its parent's rows left out.
func (v *Volume) Used() int64 { return int64(v.Stored) * PageSize }

func (v *Volume) wire(c *wire.Coder) {
	wire.U32(c, &v.Branch)
	wire.Enum(c, &v.State, VolumeCreating)
	v.Attributes.wire(c)
	wireTime(c, &v.Created)
	wire.U32(c, &v.Source)
	wire.List(c, &v.Attachments, MaxAttachments, func(a *Attachment) { a.wire(c) })
	v.Modification.wire(c)
	c.Bool(&v.AutoEnableIO)
	c.Bool(&v.Impaired)
	wireTime(c, &v.Until)
	wire.U64(c, &v.Epoch)
	c.Str(&v.Owner, maxName)
	wireTime(c, &v.Lease)
	wire.U64(c, &v.Flushed)
	wire.U64(c, &v.Sealed)
	wire.U32(c, &v.Seq)
	wire.U64(c, &v.Mapped)
	wire.U64(c, &v.Stored)
	wire.U32(c, &v.Snapshots)
	wire.U32(c, &v.Depth)
	v.Reservations.wire(c)
	wireCopy(c, &v.Copy)
	if c.Format >= formatV3 {
		wire.U64(c, &v.Reverted)
	}
}

func (v view) describe(b Branch, r *branchRec, vol *volumeRec) (Volume, error) {
	ls, err := v.lineage(r.parent, r.parentSeq)
	if err != nil {
		return Volume{}, err
	}
	copied, err := v.progress(b)
	return Volume{
		Branch: b, State: r.state, Attributes: vol.Attributes, Created: vol.created, Source: vol.source,
		Attachments: vol.attachments, Modification: vol.modification, AutoEnableIO: vol.autoEnableIO,
		Impaired: vol.impaired, Until: vol.until,
		Epoch: r.epoch, Owner: r.owner, Lease: r.lease, Flushed: r.flushed, Sealed: r.sealed, Seq: r.seq,
		Mapped: r.mapped, Stored: r.stored, Snapshots: r.snapshots, Depth: uint32(len(ls)),
		Reservations: vol.reservations,
		Copy:         copied,
		Reverted:     r.reverted,
	}, err
}
