package fsm

import (
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

func applyRelocate(x *machine.Relocate, c *change) (machine.Wirer, error) {
	if err := c.usable(); err != nil {
		return nil, err
	}
	copies, err := x.Layout()
	if err != nil {
		return nil, err
	}
	c.data.placed = []store.Placed{x.To}
	out, work := &machine.Relocated{}, 0
	done := make(map[machine.Place]bool) // iterators do not see this command's writes
	var files []machine.Ino
	for at := x.At; int(at.Move) < len(x.Moves) && !out.More; at = (machine.RelocateCursor{Move: at.Move + 1}) {
		err := c.eachReferrer(x.Moves[at.Move].From, at.Place, func(p machine.Place) (bool, error) {
			if done[p] {
				return false, nil
			}
			if work >= machine.StepCompaction {
				out.More = true
				out.Next = machine.RelocateCursor{Move: at.Move, Place: p}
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
				if switchExtents(x, c, k, copies) {
					out.Used, files = true, append(files, p.Ino)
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
func switchExtents(x *machine.Relocate, c *change, k *chunkVersion, copies map[machine.BlobKey]machine.CopiedSpans) bool {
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
		if j, ok := copied.From.Find(machine.Span{At: e.at, Len: e.len}); ok {
			if to == nil {
				to = now.blob(x.To.Ref, home)
			}
			e.src, e.at = to, copied.To[j]+e.at-copied.From[j].At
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
	w := wire.NewWriter(machine.FormatV1)
	if k.born > 0 {
		w = wire.NewWriter(machine.FormatV2)
		wire.Uvarint(w, &k.born)
	}
	now.Wire(w)
	c.tx.Put(k.col, k.Ino.Key(), k.suffix, w.B)
	return true
}

// invalidateMaps recalls the leases on a file, so that mounts drop the block maps that they have
// cached. A mount also asks again when a blob is gone, but while a disk is down it cannot tell a
// deleted blob from an unavailable one. The old map stays valid until the delete queue runs, so
// the command neither waits for the leases nor ends a silent session.
func (c *change) invalidateMaps(n machine.Ino) error {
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
	c.put(machine.ColLease, n, nil, r)
	return nil
}
