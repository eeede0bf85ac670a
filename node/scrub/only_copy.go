package scrub

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// ScanFunc reports every blob reference and every debt in the metadata. Those of one metadata group
// are from one snapshot, taken after the call began.
type ScanFunc func(ctx context.Context, ref func(store.NS, string, store.BlobID), debt func(meta.Debt)) error

// compareWithMetadata marks the shards that the disk lacks of the groups' referenced blobs, unless
// they are owed. It reads all metadata, and so is only for groups without another holder to compare with.
func (c *comparer) compareWithMetadata(ctx context.Context, groups map[placement.PGID]*placement.PG) error {
	defer c.cfg.Filler.Mend()
	missing, scanErr := c.findMissing(ctx, groups)
	for _, id := range missing {
		pg := groups[placement.PGID(id.Blob.PG())]
		if !c.isCurrent(pg) {
			return errGroupChanged
		}
		if err := c.markReferenced(ctx, id); err != nil {
			return err
		}
	}
	return scanErr
}

// findMissing returns the shards to mark. If it fails, it returns those that it has found so far.
func (c *comparer) findMissing(ctx context.Context, groups map[placement.PGID]*placement.PG) (missing []disk.ShardID, _ error) {
	var failed error
	ref := func(_ store.NS, _ string, blob store.BlobID) {
		pg := groups[placement.PGID(blob.PG())]
		if pg == nil || failed != nil {
			return
		}
		if !c.isCurrent(pg) {
			failed = errGroupChanged
			return
		}
		id := disk.ShardID{Blob: blob, Index: pg.Encoding.Index(slices.Index(pg.Holders, c.id))}
		states, err := c.disk.Has(ctx, []disk.ShardID{id})
		if err == nil && states[0] != disk.Present && states[0] != disk.Bad {
			missing = append(missing, id)
		}
		failed = err
	}
	owed := map[store.BlobID]bool{}
	debt := func(d meta.Debt) {
		pg := groups[placement.PGID(d.Blob.PG())]
		if pg != nil && d.Missing&(1<<slices.Index(pg.Holders, c.id)) != 0 {
			owed[d.Blob] = true
		}
	}
	err := c.cfg.Scan(ctx, ref, debt)
	return slices.DeleteFunc(missing, func(id disk.ShardID) bool { return owed[id.Blob] }), cmp.Or(err, failed)
}

// markReferenced marks a shard of a referenced blob if the disk lacks it. A tombstone is overruled:
// it is from a deletion that a restore or recovery has discarded.
func (c *comparer) markReferenced(ctx context.Context, id disk.ShardID) error {
	states, err := c.disk.Has(ctx, []disk.ShardID{id})
	if err != nil || states[0] == disk.Present {
		return err
	}
	if states[0] == disk.Deleted {
		if err := c.disk.DropTombstone(ctx, id.Blob); err != nil {
			return err
		}
	}
	return c.disk.MarkMissing(id)
}
