package machine

import (
	"context"
	"slices"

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
	At    relocateCursor
}

// relocateCursor is where a step of Relocate begins: a move, and a chunk that refers to its blob.
type relocateCursor struct {
	move uint32
	Place
}

func (r *relocateCursor) wire(c *wire.Coder) {
	wire.Upto(c, &r.move, MaxMoves)
	r.Place.wire(c)
}

func (x *Relocate) wire(c *wire.Coder) {
	to := []store.Placed{x.To}
	wirePlaced(c, &to, 1)
	if c.Require(len(to) == 1); c.Reading && !c.Bad {
		x.To = to[0]
	}
	wire.Uvarint(c, &x.Home)
	wire.List(c, &x.Moves, MaxMoves, func(m *Move) {
		m.From.wire(c)
		m.Live.wire(c, MaxSpans)
	})
	x.At.wire(c)
}

// relocated is the reply to a step of Relocate.
type relocated struct {
	used bool // an extent was switched
	more bool
	next relocateCursor
}

func (r *relocated) wire(c *wire.Coder) {
	c.Bools(&r.used, &r.more)
	r.next.wire(c)
}

// copiedSpans are the copied ranges of one blob, and where each is in the new blob.
type copiedSpans struct {
	from Spans
	to   []uint32
}

// layout returns where the moves' spans are in the new blob.
func (x *Relocate) layout() (map[BlobKey]copiedSpans, error) {
	all, at := make(map[BlobKey]copiedSpans, len(x.Moves)), uint32(0)
	for i, m := range x.Moves {
		if x.Home == 0 || m.From.Blob == x.To.Blob || int(at)+m.Live.Bytes() > int(x.To.Len) {
			return nil, refuse(store.KindInvalid, ReasonBlob, "move %d to blob %s", i, x.To.Blob)
		}
		copied := copiedSpans{from: m.Live}
		for _, s := range m.Live {
			copied.to = append(copied.to, at)
			at += s.Len
		}
		all[m.From] = copied
	}
	return all, nil
}

func (x *Relocate) apply(c *change) (wirer, error) {
	if err := c.usable(); err != nil {
		return nil, err
	}
	copies, err := x.layout()
	if err != nil {
		return nil, err
	}
	c.data.placed = []store.Placed{x.To}
	out, work := &relocated{}, 0
	done := make(map[Place]bool) // iterators do not see this command's writes
	var files []Ino
	for at := x.At; int(at.move) < len(x.Moves) && !out.more; at = (relocateCursor{move: at.move + 1}) {
		err := c.eachReferrer(x.Moves[at.move].From, at.Place, func(p Place) (bool, error) {
			if done[p] {
				return false, nil
			}
			if work >= stepCompaction {
				out.more, out.next = true, relocateCursor{at.move, p}
				return true, nil
			}
			done[p] = true
			work++
			versions, err := c.chunkVersions(p)
			if err != nil {
				return true, err
			}
			for _, k := range versions {
				work += k.work()
				if x.switchExtents(c, k, copies) {
					out.used, files = true, append(files, p.Ino)
				}
			}
			return false, nil
		})
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(files)
	for _, n := range slices.Compact(files) {
		if err := c.invalidateMaps(n); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// switchExtents rewrites one version of a chunk in place, and reports whether it changed.
func (x *Relocate) switchExtents(c *change, k *chunkVersion, copies map[BlobKey]copiedSpans) bool {
	now := k.chunkRec
	now.extents, now.blobs = slices.Clone(k.extents), slices.Clone(k.blobs)
	home := x.Home
	if home == k.Ino {
		home = 0
	}
	var to *source
	for i := range now.extents {
		e := &now.extents[i]
		if e.src.inline() {
			continue
		}
		copied := copies[e.src.key(k.Ino)]
		if j, ok := copied.from.find(Span{e.at, e.len}); ok {
			if to == nil {
				to = now.blob(x.To.Ref, home)
			}
			e.src, e.at = to, copied.to[j]+e.at-copied.from[j].At
		}
	}
	if to == nil {
		return false
	}
	c.data.count(k.Place, &k.chunkRec, -1)
	now.inline = slices.Clone(now.inline)
	now.prune()
	c.data.count(k.Place, &now, 1)

	// Not through change.put: the row keeps its birth, so the same snapshots go on sharing it.
	w := wire.NewWriter(formatV1)
	if k.born > 0 {
		w = wire.NewWriter(formatV2)
		wire.Uvarint(w, &k.born)
	}
	now.wire(w)
	c.tx.Put(k.col, k.Ino.Key(), k.suffix, w.B)
	return true
}

// invalidateMaps recalls the leases on a file, so that mounts drop the block maps that they have
// cached. A mount also asks again when a blob is gone, but while a disk is down it cannot tell a
// deleted blob from an unavailable one. The old map stays valid until the delete queue runs, so
// the command neither waits for the leases nor ends a silent session.
func (c *change) invalidateMaps(n Ino) error {
	r, err := c.leases(n)
	if err != nil || len(r.leases) == 0 {
		return err
	}
	for i := range r.leases {
		l := &r.leases[i]
		over, err := c.isOver(l.session)
		if err != nil {
			return err
		}
		if !over && l.recalled == 0 {
			l.recalled = c.sessionTime()
			c.tell(l.session, heldRecall, n)
		}
	}
	c.put(colLease, n, nil, r)
	return nil
}

// Relocate switches extents to a new blob and reports whether any was switched. That is one
// command unless very many chunks share the old blobs. If it stops between two, both the old and
// the new blobs are in use, and the old ones remain candidates.
func (c *Client) Relocate(ctx context.Context, x *Relocate) (used bool, err error) {
	for step := *x; ; {
		var r relocated
		err := c.do(ctx, x.Home, opRelocate, &step, &r, x.To)
		if used = used || r.used; err != nil || !r.more {
			return used, err
		}
		step.At = r.next
	}
}
