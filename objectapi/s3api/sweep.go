package s3api

import (
	"cmp"
	"context"
	"math/rand/v2"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
)

// A gateway sweeps all buckets about every sweepEvery, with sweepPause between two.
const (
	sweepEvery = time.Hour
	sweepPause = 100 * time.Millisecond
)

// runSweeps finishes what gateways left undone when they died: it frees the parts of deleted
// objects, and ends renames.
func (g *Gateway) runSweeps(ctx context.Context) {
	for retry.Sleep(ctx, sweepEvery/2+rand.N(sweepEvery)) == nil {
		if err := g.sweep(ctx); err != nil && ctx.Err() == nil {
			g.observer.log.Warn("unfinished deletions and renames could not be completed; it will be retried", "cause", err)
		}
	}
}

// sweep goes on behind a bucket that fails, and returns the last error.
func (g *Gateway) sweep(ctx context.Context) (failed error) {
	err := g.buckets.Each(ctx, "", func(b *bucket.Bucket) error {
		if err := g.objects.Sweep(ctx, b.NS()); err != nil && !store.Is(err, store.KindNotFound) {
			failed = err
		}
		return retry.Sleep(ctx, sweepPause)
	})
	return cmp.Or(err, failed)
}
