package loadgen

import (
	"context"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// Latencies are the durations of operations.
type Latencies []time.Duration

// Quantile returns the shortest duration that the share q of the operations did not exceed,
// or 0 without operations.
func (l Latencies) Quantile(q float64) time.Duration {
	if len(l) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(l))[max(int(math.Ceil(q*float64(len(l))))-1, 0)]
}

// Run calls do for 0 ≤ i < n from a number of concurrent clients. The first error ends it.
func Run(ctx context.Context, clients, n int, do func(ctx context.Context, i int) error) (Latencies, error) {
	var next atomic.Int64
	took := make(Latencies, n)
	g, ctx := errgroup.WithContext(ctx)
	for range min(clients, n) {
		g.Go(func() error {
			for ctx.Err() == nil {
				i := int(next.Add(1)) - 1
				if i >= n {
					return nil
				}
				began := time.Now()
				if err := do(ctx, i); err != nil {
					return err
				}
				took[i] = time.Since(began)
			}
			return ctx.Err()
		})
	}
	return took, g.Wait()
}
