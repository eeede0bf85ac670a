package scrub

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// compareWithMetadata marks the shards that the disk lacks of the groups' referenced blobs, unless
// they are owed. It reads all metadata, and so is only for groups without another holder to compare with.
func (c *comparer) compareWithMetadata(ctx context.Context, groups map[placement.PGID]*placement.PG) error {
	defer c.cfg.Filler.Mend()
	x := metadataComparison{comparer: c, alone: groups, absent: map[store.BlobID]disk.ShardID{}}
	var failed error
	return c.cfg.Refs(ctx, meta.RefVisitor{
		Ref: func(_ store.NS, _ string, blob store.BlobID) {
			if failed == nil {
				failed = x.check(ctx, blob)
			}
		},
		Debt: x.skipIfOwed,
		EndGroup: func() error {
			if failed != nil {
				return failed
			}
			return x.markAbsent()
		},
	})
}

// metadataComparison is the state of [comparer.compareWithMetadata].
type metadataComparison struct {
	*comparer
	alone  map[placement.PGID]*placement.PG
	absent map[store.BlobID]disk.ShardID // of the current metadata group, whose debts come last
}

// check looks for the shard of a referenced blob. A tombstone is overruled: it is from a deletion
// that a restore or recovery has discarded.
func (x *metadataComparison) check(ctx context.Context, blob store.BlobID) error {
	pg := x.alone[placement.PGID(blob.PG())]
	if pg == nil {
		return nil
	}
	if !x.isCurrent(pg) {
		return errGroupChanged
	}
	id := disk.ShardID{Blob: blob, Index: pg.Encoding.Index(slices.Index(pg.Holders, x.id))}
	states, err := x.disk.Has(ctx, []disk.ShardID{id})
	if err != nil {
		return err
	}
	switch states[0] {
	case disk.Absent:
		x.absent[blob] = id
	case disk.Deleted:
		if err := x.disk.DropTombstone(ctx, blob); err != nil {
			return err
		}
		return x.disk.MarkMissing(id)
	}
	return nil
}

// skipIfOwed leaves a shard to the repair of debts: the disk has missed its write, not lost it.
func (x *metadataComparison) skipIfOwed(d meta.Debt) {
	pg := x.alone[placement.PGID(d.Blob.PG())]
	if pg != nil && d.Missing&(1<<slices.Index(pg.Holders, x.id)) != 0 {
		delete(x.absent, d.Blob)
	}
}

func (x *metadataComparison) markAbsent() error {
	for blob, id := range x.absent {
		if !x.isCurrent(x.alone[placement.PGID(blob.PG())]) {
			return errGroupChanged
		}
		if err := x.disk.MarkMissing(id); err != nil {
			return err
		}
	}
	clear(x.absent)
	return nil
}
