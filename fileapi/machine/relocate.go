package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Limits of one [Relocate].
const (
	MaxMoves = 256
	// MaxSpans bounds the spans of all moves together. A blob lies in up to three chunks, each of
	// which may refer to it with MaxExtents extents.
	MaxSpans = 4 * MaxExtents
)

// Move names the ranges of a blob that were copied.
type Move struct {
	From BlobKey
	Live Spans
}

// Relocate makes extents refer to copies of their bytes, in every file and every snapshot, so
// whatever shared the old blobs shares the new one. An old blob goes to the delete queue with its
// last extent.
//
// Each extent is compared and swapped by itself: it changes only if it lies inside a copied range
// of a blob, and blobs are immutable. So any command may come between the copy and the switch.
// Inodes and the versions of chunks stay as they are: nothing counts as modified, for quotas,
// snapshots, replication or lifecycle rules.
type Relocate struct {
	To    store.Placed // the spans of all moves, one after the other
	Home  Ino          // under whose key To was stored
	Moves []Move
	At    RelocateCursor
}

// RelocateCursor is where a step of Relocate begins: a move, and a chunk that refers to its blob.
type RelocateCursor struct {
	Move uint32
	Place
}

func (r *RelocateCursor) Wire(c *wire.Coder) {
	wire.Upto(c, &r.Move, MaxMoves)
	r.Place.Wire(c)
}

func (x *Relocate) Wire(c *wire.Coder) {
	to := []store.Placed{x.To}
	wirePlaced(c, &to, 1)
	if c.Require(len(to) == 1); c.Reading && !c.Bad {
		x.To = to[0]
	}
	wire.Uvarint(c, &x.Home)
	wire.List(c, &x.Moves, MaxMoves, func(m *Move) {
		m.From.Wire(c)
		m.Live.Wire(c, MaxSpans)
	})
	x.At.Wire(c)
}

// Relocated is the reply to a step of Relocate.
type Relocated struct {
	Used bool // an extent was switched
	More bool
	Next RelocateCursor
}

func (r *Relocated) Wire(c *wire.Coder) {
	c.Bools(&r.Used, &r.More)
	r.Next.Wire(c)
}

// CopiedSpans are the copied ranges of one blob, and where each is in the new blob.
type CopiedSpans struct {
	From Spans
	To   []uint32
}

// Layout returns where the moves' spans are in the new blob.
func (x *Relocate) Layout() (map[BlobKey]CopiedSpans, error) {
	all := make(map[BlobKey]CopiedSpans, len(x.Moves))
	at := uint32(0)
	for i, m := range x.Moves {
		if x.Home == 0 || m.From.Blob == x.To.Blob || int(at)+m.Live.Bytes() > int(x.To.Len) {
			return nil, Refuse(store.KindInvalid, ReasonBlob, "move %d to blob %s", i, x.To.Blob)
		}
		copied := CopiedSpans{From: m.Live}
		for _, s := range m.Live {
			copied.To = append(copied.To, at)
			at += s.Len
		}
		all[m.From] = copied
	}
	return all, nil
}

// Relocate switches extents to a new blob and reports whether any was switched. That is one
// command unless very many chunks share the old blobs. If it stops between two, both the old and
// the new blobs are in use, and the old ones remain candidates.
func (c *Client) Relocate(ctx context.Context, x *Relocate) (used bool, err error) {
	for step := *x; ; {
		var r Relocated
		err := c.Do(ctx, x.Home, OpRelocate, &step, &r, x.To)
		used = used || r.Used
		if err != nil || !r.More {
			return used, err
		}
		step.At = r.Next
	}
}
