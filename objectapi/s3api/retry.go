package s3api

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// blobTries is how often a blob is put or got before its request fails. The
// engine has tried other disks by then; what is left is to wait until enough of
// them answer again. Without this a hiccup of a second would cost a client the
// gigabytes it has sent.
const blobTries = 4

// patiently runs f, and again while it gives [store.KindUnavailable], waiting
// longer each time.
func (g *Gateway) patiently(ctx context.Context, f func() error) error {
	backoff := retry.Exponential(g.retryAfter, time.Minute)
	for try := 1; ; try++ {
		err := f()
		if !store.Is(err, store.KindUnavailable) || store.NoQuorum(err) || try == blobTries {
			return err
		}
		if backoff.Wait(ctx) != nil {
			return err
		}
	}
}
