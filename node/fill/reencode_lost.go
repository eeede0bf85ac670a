package fill

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// A cluster that shrinks because it has lost disks has no others to rebuild their slots on. Its
// groups are re-encoded from the disks that are left. If those may not list every acknowledged blob,
// a group is switched only when its target has all that the metadata refers to. Until then its row
// names the lost disks, so that their shards can be read if they return.

// sourcesOf returns the holders that count, and whether they list every acknowledged blob.
func (f *Filler) sourcesOf(pg *placement.PG) (_ []placement.DiskID, listable bool) {
	view := f.cfg.Root.View()
	policy := view.Policy(pg.Policy)
	topo, err := view.Topology()
	if err != nil || policy == nil {
		return pg.Holders, true
	}
	counted := slices.DeleteFunc(slices.Clone(pg.Holders), func(d placement.DiskID) bool { return !topo.Counted(d) })
	return counted, placement.Listable(topo, *policy, pg)
}

// pendingFor is how long after its write a blob may still get its first reference: the 12 hours that
// the metadata allows, and as much again for writers with an old map.
const pendingFor = 24 * time.Hour

// checkNoCommitPending fails if a blob that needs a group's absent disks may yet be committed, and
// they may return. Only the old encoding could read it then.
func (f *Filler) checkNoCommitPending(pg *placement.PG) error {
	view := f.cfg.Root.View()
	sources := pg.Sources()
	for _, id := range slices.Concat(pg.Holders, sources) {
		d := view.Disk(id)
		if slices.Contains(sources, id) && placement.AdminState(d.GetAdmin()).Counted() {
			return store.Errorf(store.KindUnavailable, "re-encode", "disk %d is back, and its shards are backfilled first", id)
		}
		isOut := placement.AdminState(d.GetAdmin()) == placement.DiskOut
		if isOut && d.Reason != root.RemovedReason && clustertime.Since(time.UnixMilli(d.ChangedMs)) < pendingFor {
			return store.Errorf(store.KindUnavailable, "re-encode",
				"a write that is not committed yet may need disk %d; bring it back, remove its node, or wait until it has been marked out for a day", id)
		}
	}
	return nil
}

// checkUnlisted fails if a blob that none of the listed disks has may be needed.
func (f *Filler) checkUnlisted(ctx context.Context, p *Progress, pg *placement.PG, listed []placement.DiskID) error {
	if err := f.checkNoCommitPending(pg); err != nil {
		return err
	}
	if err := f.checkNoneJournaled(ctx, pg); err != nil {
		return err
	}
	// Those checks pass over a disk that is in again.
	if now, _ := f.sourcesOf(pg); !slices.Equal(now, listed) {
		return store.Errorf(store.KindConflict, "re-encode", "the disks of placement group %d have changed; its re-encoding starts over", pg.ID)
	}
	return f.verified(p)
}

// partialCursor is how far a re-encoding from lists that may lack blobs has come. It is not stored:
// a disk that returns may list blobs before it, and the row's generation does not change then.
type partialCursor struct {
	gen   uint32
	disks []placement.DiskID
	last  store.BlobID
}

// resume returns the last blob that was re-encoded from the same lists, or else the zero id.
func (c *partialCursor) resume(gen uint32, disks []placement.DiskID) store.BlobID {
	if c.gen != gen || !slices.Equal(c.disks, disks) {
		*c = partialCursor{gen: gen, disks: disks}
	}
	return c.last
}

func (c *partialCursor) advance(blob store.BlobID) error {
	c.last = blob
	return nil
}

// targetHas reports whether every disk of a target says that it has its shard of a blob.
func (f *Filler) targetHas(ctx context.Context, t *placement.Target, blob store.BlobID) bool {
	for slot, d := range t.Holders {
		node := placement.NodeID(f.cfg.Root.View().Disk(d).GetNode())
		if _, err := f.cfg.Remote.Describe(ctx, node, d, disk.ShardID{Blob: blob, Index: t.Encoding.Index(slot)}); err != nil {
			return false
		}
	}
	return true
}

// tooFewLeft reports whether a group has lost disks, and the others say that they have too few
// shards of a blob to decode it.
func (f *Filler) tooFewLeft(ctx context.Context, pg *placement.PG, blob store.BlobID) bool {
	sources, _ := f.sourcesOf(pg)
	policy := f.cfg.Root.View().Policy(pg.Policy)
	if policy == nil || len(sources) == len(pg.Holders) {
		return false
	}
	shards := 0
	for slot, d := range pg.Holders {
		if slices.Contains(sources, d) && f.mayHave(ctx, d, disk.ShardID{Blob: blob, Index: pg.Encoding.Index(slot)}) {
			shards++
		}
	}
	return shards < int(policy.K)
}
