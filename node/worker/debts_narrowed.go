package worker

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/placement"
)

// droppedSlots returns the missing shards of a blob that its group no longer has, because it was
// re-encoded into a code with fewer.
func (w *Worker) droppedSlots(d meta.Debt) uint16 {
	pg := w.cfg.Root.View().PG(placement.PGID(d.Blob.PG()))
	if pg == nil {
		return 0
	}
	return d.Missing &^ uint16(1<<len(pg.Holders)-1)
}

// forgetDroppedSlots takes such shards out of the repair backlog. The re-encoding has written all
// shards of the new code.
func (w *Worker) forgetDroppedSlots(ctx context.Context, g *raftgroup.Group, debts []meta.Debt) error {
	if !slices.ContainsFunc(debts, func(d meta.Debt) bool { return w.droppedSlots(d) != 0 }) {
		return nil
	}
	// A stale map may have the row from before a wider code.
	if err := w.cfg.Root.Sync(ctx); err != nil {
		return err
	}
	var dropped []meta.Debt
	for _, d := range debts {
		if slots := w.droppedSlots(d); slots != 0 {
			dropped = append(dropped, meta.Debt{Blob: d.Blob, Missing: slots})
		}
	}
	for batch := range slices.Chunk(dropped, 1000) {
		if err := meta.Repaired(ctx, g, w.cfg.Sessions.With(g.ID()), batch); err != nil {
			return err
		}
	}
	return nil
}
