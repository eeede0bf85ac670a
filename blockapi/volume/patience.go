package volume

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// patience is how long a blob is asked for that cannot be had. A disk that answers
	// late is better than one that fails: file systems give up for good.
	patience   = 30 * time.Second
	retryDelay = 100 * time.Millisecond
)

// patiently calls f until it does not fail with [store.KindUnavailable] any more.
func patiently(ctx context.Context, f func() error) error {
	began := time.Now()
	for {
		err := f()
		if !store.Is(err, store.KindUnavailable) || time.Since(began) > patience {
			return err
		}
		if retry.Sleep(ctx, retryDelay) != nil {
			return err
		}
	}
}
