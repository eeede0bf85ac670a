package catalog

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// attendEvery is how often a process looks at all filesystems.
	attendEvery = 10 * time.Second
	// attendMost is for how many it does something at once.
	attendMost = 4
)

// Attend has f do something for every filesystem that wants it by its settings, again and again
// until ctx ends, but not twice at a time. What fails is logged as what goes on later.
func (c *Catalog) Attend(ctx context.Context, what string, wants func(*Settings) bool, f func(context.Context, *Filesystem) error, rest Rest) {
	var working errgroup.Group
	working.SetLimit(attendMost)
	defer func() { _ = working.Wait() }() // errors were logged
	var busy sync.Map
	for ctx.Err() == nil {
		rest(ctx, attendEvery/2+rand.N(attendEvery/2))
		all, err := c.List(ctx, "")
		if err != nil {
			continue // whoever reads the registry for more than this says so
		}
		for _, fs := range all {
			s, err := fs.Settings()
			if err != nil || fs.Deleting || !wants(s) {
				continue
			}
			if _, is := busy.LoadOrStore(fs.NS, true); is {
				continue
			}
			working.Go(func() error { // which waits while many are attended to: the last ones get their turn
				defer busy.Delete(fs.NS)
				if err := f(ctx, fs); err != nil && ctx.Err() == nil {
					c.log.Warn(what+" failed and will be retried", "filesystem", fs.Name, "err", err)
				}
				return nil
			})
		}
	}
}

// Rest waits like [retry.Sleep]. Tests replace it.
type Rest func(ctx context.Context, d time.Duration) error
