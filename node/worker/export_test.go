package worker

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/placement"
)

// DiskPassWith runs the first disk pass of another worker, which has a changed configuration.
func (w *Worker) DiskPassWith(ctx context.Context, change func(*Config)) (complete bool) {
	other := &Worker{cfg: w.cfg, sweeps: map[share]*sweep{}, scans: map[placement.PGID]time.Time{}, unread: map[placement.PGID]unreferenced{}}
	change(&other.cfg)
	return other.diskPass(ctx)
}
