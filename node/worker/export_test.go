package worker

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// DiskPassWith runs the first disk pass of another worker, which has a changed configuration.
func (w *Worker) DiskPassWith(ctx context.Context, change func(*Config)) (complete bool) {
	other := &Worker{passes: retry.TrackEach(nil, "garbage-collection"), cfg: w.cfg, sweeps: map[share]*sweep{}, scans: map[placement.PGID]time.Time{}, unread: map[placement.PGID]unreferenced{}}
	change(&other.cfg)
	return other.diskPass(ctx)
}

// DeleteFoundIn ends a scan that began in a generation and found a blob dead.
func (w *Worker) DeleteFoundIn(ctx context.Context, era uint32, blob store.BlobID) error {
	view := w.cfg.Root.View()
	topo, err := view.Topology()
	if err != nil {
		return err
	}
	other := &Worker{passes: retry.TrackEach(nil, "garbage-collection"), cfg: w.cfg}
	return other.deleteUnread(ctx, topo, view.PG(placement.PGID(blob.PG())), unreferenced{blobs: []store.BlobID{blob}, era: era})
}

// PayDebts runs one pass over the debts of a group.
func (w *Worker) PayDebts(ctx context.Context, g *raftgroup.Group) (*GroupStats, error) {
	s := &GroupStats{DebtsByLeft: map[int]int{}, DebtsByDisk: map[uint32]uint64{}, Jobs: &GroupJobs{}}
	return s, w.payDebts(ctx, g, s)
}
