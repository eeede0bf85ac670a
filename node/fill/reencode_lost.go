package fill

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// A cluster that shrinks because it has lost disks has no others to rebuild their slots on. Its
// groups are re-encoded from the disks that are left.

// sourcesOf returns the holders whose lists a re-encoding needs: all, or only those that count if
// they list every acknowledged blob.
func (f *Filler) sourcesOf(pg *placement.PG) []placement.DiskID {
	view := f.cfg.Root.View()
	policy := view.Policy(pg.Policy)
	topo, err := view.Topology()
	if err != nil || policy == nil || !placement.Listable(topo, *policy, pg) {
		return pg.Holders
	}
	return slices.DeleteFunc(slices.Clone(pg.Holders), func(d placement.DiskID) bool { return !topo.Counted(d) })
}

// tooFewLeft reports whether a group has lost disks, and the others say that they have too few
// shards of a blob to decode it.
func (f *Filler) tooFewLeft(ctx context.Context, pg *placement.PG, blob store.BlobID) bool {
	sources, policy := f.sourcesOf(pg), f.cfg.Root.View().Policy(pg.Policy)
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
