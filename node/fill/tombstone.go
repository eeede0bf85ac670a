package fill

import (
	"context"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// inUse asks the owner of a blob whether it refers to it, or a journal may. A blob that no disk can
// name an owner of is not in use; that takes an answer from every disk that counts.
func (f *Filler) inUse(ctx context.Context, blob store.BlobID) (bool, error) {
	pg := f.cfg.Root.View().PG(placement.PGID(blob.PG()))
	owner, err := f.cfg.Blobs.Owner(ctx, blob)
	if err == nil && pg != nil {
		if journaled, err := f.mayBeJournaled(ctx, pg, owner, blob); journaled || err != nil {
			return journaled, err
		}
	}
	if err == nil {
		return f.cfg.Used(ctx, owner, blob)
	}
	if store.Is(err, store.KindNotFound) && pg != nil && f.noHeaderLeft(ctx, pg, blob) {
		return false, nil
	}
	return false, err
}

// noHeaderLeft reports whether each disk of a group that counts says that it has no readable
// shard of a blob.
func (f *Filler) noHeaderLeft(ctx context.Context, pg *placement.PG, blob store.BlobID) bool {
	for slot := range pg.Holders {
		for _, d := range pg.DisksOf(slot) {
			row := f.cfg.Root.View().Disk(d)
			if row == nil || !placement.AdminState(row.Admin).Counted() {
				continue
			}
			_, err := f.cfg.Remote.Describe(ctx, placement.NodeID(row.Node), d, disk.ShardID{Blob: blob, Index: pg.Encoding.Index(slot)})
			if !store.Is(err, store.KindCorrupt) && !lacksShard(err) {
				return false
			}
		}
	}
	return true
}

// dropTombstoneIfUsed drops a local disk's tombstone of a blob if its owner refers to it.
func (f *Filler) dropTombstoneIfUsed(ctx context.Context, local *disk.Disk, blob store.BlobID) (dropped bool, err error) {
	used, err := f.inUse(ctx, blob)
	if err != nil {
		return false, fmt.Errorf("%w: %w", errNotRebuilt, err)
	}
	if !used {
		return false, nil
	}
	err = local.DropTombstone(ctx, blob)
	return err == nil, err
}

// deleted reports whether a holder has a blob's tombstone, and the blob is not in use. A debt
// outlives its blob if another metadata group has taken over the reference.
func (f *Filler) deleted(ctx context.Context, pg *placement.PG, blob store.BlobID) bool {
	tombstone := slices.ContainsFunc(pg.Holders, func(d placement.DiskID) bool {
		node := placement.NodeID(f.cfg.Root.View().Disk(d).GetNode())
		_, err := f.cfg.Remote.Describe(ctx, node, d, disk.ShardID{Blob: blob})
		return store.ReasonOf(err) == disk.ReasonDeleted
	})
	if !tombstone {
		return false
	}
	used, err := f.inUse(ctx, blob)
	return err == nil && !used
}

// reencodeOverTombstones re-encodes a blob that a disk of the target has deleted, if it is in use.
func (f *Filler) reencodeOverTombstones(ctx context.Context, pg *placement.PG, blob store.BlobID) (int, error) {
	if used, err := f.inUse(ctx, blob); !used {
		return 0, err
	}
	for _, d := range pg.Target.Holders {
		node := placement.NodeID(f.cfg.Root.View().Disk(d).GetNode())
		if err := f.cfg.Remote.DropTombstone(ctx, node, d, blob); err != nil {
			return 0, fmt.Errorf("drop the tombstone of blob %s at disk %d: %w", blob, d, err)
		}
	}
	return f.cfg.Blobs.Reencode(ctx, pg, blob)
}
