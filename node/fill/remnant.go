package fill

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// unmarkRemnant forgets a marked shard if it is of a remnant, and reports whether it did.
func (f *Filler) unmarkRemnant(ctx context.Context, d *disk.Disk, s disk.ShardID) bool {
	ctx, cancel := context.WithTimeout(ctx, mendTimeout)
	defer cancel()
	pg := f.cfg.Root.View().PG(placement.PGID(s.Blob.PG()))
	if pg == nil || !f.remnant(ctx, pg, s.Blob) || d.Unmark(s) != nil {
		return false
	}
	f.cfg.Logger.Info("a damaged shard of a failed put or a deleted blob is not rebuilt", "shard", s)
	return true
}

// remnant reports whether a blob is what a failed put or a deletion has left; see "Damage"
// in the package's comment. In doubt it is not.
func (f *Filler) remnant(ctx context.Context, pg *placement.PG, blob store.BlobID) bool {
	owner, unknown := f.cfg.Blobs.Owner(ctx, blob)
	if store.ReasonOf(unknown) == disk.ReasonDeleted {
		return !f.cfg.Root.View().Cluster().CollectionHeld && f.noHeaderLeft(ctx, pg, blob) // this disk missed the deletion
	}
	if f.mayBeAcknowledged(ctx, pg, blob) {
		return false
	}
	if unknown != nil {
		return store.Is(unknown, store.KindCorrupt) // no header is left to tell
	}
	used, err := f.cfg.Used(ctx, owner, blob)
	return err == nil && !used
}

// mayBeAcknowledged is false if a blob has shards or marks in k slots at most, even if every
// silent disk has one. Then its put has failed, or it was deleted.
func (f *Filler) mayBeAcknowledged(ctx context.Context, pg *placement.PG, blob store.BlobID) bool {
	view := f.cfg.Root.View()
	policy := view.Policy(pg.Policy)
	if policy == nil || policy.M == 0 || view.Cluster().CollectionHeld {
		return true
	}
	slots := 0
	for i := range pg.Holders {
		s := disk.ShardID{Blob: blob, Index: pg.Encoding.Index(i)}
		if slices.ContainsFunc(pg.DisksOf(i), func(d placement.DiskID) bool { return f.mayHave(ctx, d, s) }) {
			slots++
		}
	}
	return slots > int(policy.K)
}

// mayHave is false if a disk says that it has neither a shard nor a mark of it.
func (f *Filler) mayHave(ctx context.Context, d placement.DiskID, s disk.ShardID) bool {
	_, err := f.cfg.Remote.Describe(ctx, placement.NodeID(f.cfg.Root.View().Disk(d).GetNode()), d, s)
	return !lacksShard(err)
}

// lacksShard reports whether an error is a disk's own answer that it does not have a shard.
func lacksShard(err error) bool {
	return store.Is(err, store.KindNotFound) && (store.ReasonOf(err) == "shard" || store.ReasonOf(err) == disk.ReasonDeleted)
}
