package blob

import (
	"context"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// A node stops while its callers still write.
func TestCloseDuringPuts(t *testing.T) {
	b := newBench(t, 1)
	ctx, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	writer.Go(func() {
		defer stop()
		for range 2000 {
			_, _ = b.Put(ctx, store.Owner{NS: 1}, store.ClassStandard, []byte("payload")) // may fail after Close
		}
	})
	for ctx.Err() == nil {
		require.NotPanics(t, b.Close)
	}
}
