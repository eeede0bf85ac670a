package worker

import (
	"context"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// dispensable returns the strays of a page, which follows the blob before, that may go. One of
// an earlier encoding may if the slot's holder has its successor, or its blob is dead. A
// disk that was given up can come back with a blob that the re-encoding never saw.
func (w *Worker) dispensable(ctx context.Context, topo *placement.Topology, d *disk.Disk, pg *placement.PG, before store.BlobID, page []disk.Entry) (ids []disk.ShardID, err error) {
	has := map[int]map[store.BlobID]disk.State{} // by slot
	for _, e := range page {
		slot, current := pg.Slot(e.Index)
		slot %= len(pg.Holders)
		goes := current || e.State != disk.Present
		if !goes && has[slot] == nil {
			if has[slot], err = w.listHolder(ctx, topo, pg, slot, before, page[len(page)-1].Blob); err != nil {
				return nil, err
			}
		}
		state := has[slot][e.Blob]
		if goes = goes || state == disk.Present; !goes {
			goes, _ = w.released(ctx, d, e.ShardID, state) // any error keeps the shard
		}
		if goes {
			ids = append(ids, e.ShardID)
		}
	}
	if kept := len(page) - len(ids); kept > 0 {
		w.cfg.Logger.Warn("shards of an earlier encoding are kept until their blobs are whole or dead", "pg", pg.ID, "shards", kept)
	}
	return ids, nil
}

// released asks the owner that a local shard names whether its blob is dead. The owner calls no
// young blob dead, as it may yet be committed. A tombstone at the shard's holder rules that out,
// so then it is enough that nothing refers to the blob.
func (w *Worker) released(ctx context.Context, d *disk.Disk, id disk.ShardID, atHolder disk.State) (bool, error) {
	sh, _, err := d.Describe(id)
	if err != nil {
		return false, err
	}
	dead, used, err := w.cfg.Rows.Resolve(ctx, sh.Owner.NS, sh.Owner.Key, id.Blob)
	if err != nil {
		return false, err
	}
	young := int64(id.Blob.Created()) >= store.TimeOf(w.cfg.Clock().Add(-orphanAge)).CreatedSeconds()
	return dead || !used && young && atHolder == disk.Deleted, nil
}
