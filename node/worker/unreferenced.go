package worker

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// unreferenced are the dead blobs that the scan of a placement group has found. One may have lost its
// reference only a moment before, and a read may still need it.
type unreferenced struct {
	blobs []store.BlobID
	found time.Time // monotonic
	limit time.Time // on the node's clock: no read holds them for longer
	era   uint32    // in which the scan began
}

// deleteUnread deletes those of some dead blobs that no read can need, and keeps the others for a later pass.
// After an error the placement group is scanned again.
func (w *Worker) deleteUnread(ctx context.Context, topo *placement.Topology, pg *placement.PG, u unreferenced) (failed error) {
	if cluster := w.cfg.Root.View().Cluster(); cluster.Era != u.era || cluster.CollectionHeld {
		// A recovery may have lost the entries by which the blobs are dead, and brought their references back.
		delete(w.unread, pg.ID)
		w.scanAgain(pg.ID)
		return nil
	}
	free, held := u.blobs, []store.BlobID(nil)
	if len(free) > 0 && w.cfg.Space != nil && w.cfg.Clock().Before(u.limit) {
		reads, _ := w.cfg.Space.Reads(ctx) // without an answer, the zero watermark holds everything
		needed := func(b store.BlobID) bool { return !u.found.Before(reads.Watermark) || reads.Blobs[b] }
		free = slices.DeleteFunc(slices.Clone(u.blobs), needed)
		held = slices.DeleteFunc(u.blobs, func(b store.BlobID) bool { return !needed(b) })
	}
	if delete(w.unread, pg.ID); len(held) > 0 {
		w.unread[pg.ID] = unreferenced{held, u.found, u.limit, u.era}
	}
	for batch := range slices.Chunk(free, deleteBatch) {
		failed = cmp.Or(failed, w.deleteOrphans(ctx, topo, pg, batch))
	}
	if failed != nil {
		w.scanAgain(pg.ID)
	}
	return failed
}

func (w *Worker) scanAgain(pg placement.PGID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.scans, pg)
}
