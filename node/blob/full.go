package blob

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// A shard that misses a disk which is down is backfilled later. A shard that misses a full disk
// is not, so a blob never goes to a group with one. Nor may full disks send it to a fallback
// group, which survives less and could not be moved back.

// noteSpace records whether a disk is full, or may be before its next heartbeat. old is the
// previous table, or nil.
func (t *table) noteSpace(d placement.Disk, live *root.Live, old *table) {
	if !d.Admin.Counted() {
		return // its slots are rebuilt on other disks
	}
	// Neither silence nor a new leader of the root group makes room: the disk may come back full.
	switch beat := live.LastKnown(d.Node).Disk(d.ID); {
	case beat == nil:
		// Its node is starting, or runs without it. Once that node is down, so is the disk, as in the status.
		if state, _ := live.Node(d.Node); old != nil && old.full[d.ID] && state != root.Down {
			t.full[d.ID] = true
		}
	case beat.Starved: // counts as down: its shards are backfilled when it resumes
	case data.Health(beat.Health) == data.Full:
		t.full[d.ID] = true
		t.nearlyFull[d.ID] = true
	case beat.Free > 0 && disk.EstimateSpace(d.Capacity, int64(beat.Free)).Room < maxInFlight:
		t.nearlyFull[d.ID] = true
	}
}

// hasRoom reports whether a normal group that takes blobs has none of the full disks.
func hasRoom(rows []*placement.PG, full diskSet) bool {
	return len(full) == 0 || slices.ContainsFunc(rows, func(pg *placement.PG) bool {
		return takesBlobs(pg) && pg.Class == placement.PGNormal && full.of(pg) == 0
	})
}

// with returns the disks that are in either set.
func (s diskSet) with(other diskSet) diskSet {
	out := s.without(nil)
	maps.Copy(out, other.without(nil))
	return out
}

// without returns the disks of s that are not in other.
func (s diskSet) without(other diskSet) diskSet {
	out := diskSet{}
	for d, in := range s {
		if in && !other[d] {
			out[d] = true
		}
	}
	return out
}

// refusal explains why a blob of a policy found no group among its choices. last is the error of
// the last group tried, if there was one.
//
// Callers give up on "no space" and wait for anything else, so it is said only if the full
// disks alone rule out every group. Others may be unusable just for a moment: a new leader
// of the root knows no heartbeats.
func (t *table) refusal(p placement.Policy, ch *choices, last error) error {
	switch {
	case !hasRoom(ch.rows, ch.full) && slices.ContainsFunc(ch.rows, takesBlobs):
		return &store.Error{
			Op: "put blob", Kind: store.KindNoSpace, Resource: fmt.Sprintf("%d of %d disks are full", len(ch.full), len(t.topo.Disks())),
			Hint: "add disks or delete data (deletes still work); see `cairn status`",
		}
	case last != nil:
		return last
	}
	return &store.Error{
		Op: "put blob", Kind: store.KindUnavailable, Resource: p.Code(),
		Hint: "too few disks accept writes; see `cairn status`",
	}
}
