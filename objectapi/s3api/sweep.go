package s3api

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// sweepDelay is how long the request that has left something to sweep gets to finish it itself.
const sweepDelay = 5 * time.Minute

// sweepJob finishes what gateways left undone when they died: it frees the parts of deleted
// objects, and ends renames.
func (g *Gateway) sweepJob() schedule.Job {
	return schedule.Job{
		JobSpec: store.JobSpec{Name: "bucket-sweep", Of: store.NameBucket, Watches: machine.SweepCols},
		Wants:   func(n store.Name) bool { return n.State == store.NameActive },
		Delay:   sweepDelay,
		AtOnce:  2,
		Run:     g.sweep,
	}
}

func (g *Gateway) sweep(ctx context.Context, run *schedule.Run) (schedule.Next, error) {
	ns := run.Resource.NS()
	if err := g.objects.Sweep(ctx, ns); err != nil {
		return schedule.Idle, err
	}
	unfinished, err := g.objects.HasTransfers(ctx, ns)
	if err != nil || !unfinished {
		return schedule.Idle, err
	}
	return schedule.After(sweepDelay, "a rename to finish"), nil
}
