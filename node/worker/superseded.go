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
	has := map[int]map[store.BlobID]bool{} // by slot
	for _, e := range page {
		slot, current := pg.Slot(e.Index)
		slot %= len(pg.Holders)
		goes := current || e.State != disk.Present
		if !goes && has[slot] == nil {
			if has[slot], err = w.listHolder(ctx, topo, pg, slot, before, page[len(page)-1].Blob); err != nil {
				return nil, err
			}
		}
		if goes || has[slot][e.Blob] || w.knownDead(ctx, d, e.ShardID) {
			ids = append(ids, e.ShardID)
		}
	}
	if kept := len(page) - len(ids); kept > 0 {
		w.cfg.Logger.Warn("shards of an earlier encoding are kept until their blobs are whole or dead", "pg", pg.ID, "shards", kept)
	}
	return ids, nil
}

// knownDead asks the owner that a local shard names; any error keeps the shard.
func (w *Worker) knownDead(ctx context.Context, d *disk.Disk, id disk.ShardID) bool {
	sh, _, err := d.Describe(id)
	if err != nil {
		return false
	}
	dead, _, err := w.cfg.Rows.Resolve(ctx, sh.Owner.NS, sh.Owner.Key, id.Blob)
	return err == nil && dead
}
