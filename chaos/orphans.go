package chaos

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

// day is enough for every blob to come of age, and for every daily scan to be due.
const day = 25 * time.Hour

// collect lets days pass for the cluster until it has deleted its orphans and all that is
// queued. One is not always enough: strays first go home, and wait for the next scan there.
func (r *run) collect(ctx context.Context) error {
	r.say("counting orphans")
	left, _, err := r.count(ctx)
	if err != nil {
		return err
	}
	o := &Orphans{Before: left, After: left}
	r.report.Orphans = o
	least, end := math.MaxInt, time.Duration(0)
	for rest := 2 * time.Second; ; rest += time.Second {
		o.Days++
		if err := r.cluster.SetClockAhead(time.Duration(o.Days) * day); err != nil {
			return err
		}
		queued, err := r.awaitCollector(ctx, rest)
		if err != nil || o.After+queued == 0 {
			return err
		}
		if o.After+queued < least {
			least, end = o.After+queued, r.log.Now()+r.Patience
		} else if r.log.Now() > end {
			return fmt.Errorf("%d days later, %d orphans and %d queued blobs are not deleted", o.Days, o.After, queued)
		}
	}
}

// awaitCollector counts after each rest, as long as there is less and less to delete.
func (r *run) awaitCollector(ctx context.Context, rest time.Duration) (queued int, err error) {
	o := r.report.Orphans
	for before := math.MaxInt; ; before = o.After + queued {
		retry.Sleep(ctx, rest)
		var left int
		if left, queued, err = r.count(ctx); err != nil {
			return 0, err
		}
		o.After = left
		r.say("day %d: %d orphans, %d blobs are queued for deletion", o.Days, left, queued)
		if left+queued == 0 || left+queued >= before {
			return queued, nil
		}
	}
}

// count asks all nodes at once, so that they see the same delete queues.
func (r *run) count(ctx context.Context) (orphaned, queued int, err error) {
	ctx, cancel := context.WithTimeout(ctx, r.Patience)
	defer cancel()
	parts := make([]*client.OrphanCensus, len(r.cluster.Nodes()))
	var g errgroup.Group
	for i, n := range r.cluster.Nodes() {
		g.Go(func() error {
			api, err := n.AdminClient()
			if err == nil {
				parts[i], err = api.OrphanCensus(ctx)
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return 0, 0, fmt.Errorf("count orphans: %w", err)
	}
	var all []string
	for _, p := range parts {
		all = append(all, p.Queued...)
	}
	slices.Sort(all)
	return orphans(parts), len(slices.Compact(all)), nil
}

func orphans(parts []*client.OrphanCensus) int {
	blobs := map[string]bool{}
	for _, p := range parts {
		for _, blob := range p.Unreferenced {
			blobs[blob] = true
		}
	}
	for _, p := range parts {
		for _, blob := range p.Queued {
			delete(blobs, blob)
		}
	}
	return len(blobs)
}
