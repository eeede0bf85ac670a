package rounds

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// Whoever comes while a call runs gets the result of the next one, and all who
// wait share it.
func TestCallsAreSharedAndCoverWhatWasBefore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := 0
		var done, covered atomic.Int64
		r := New(func() error {
			calls++
			covered.Store(done.Load())
			time.Sleep(time.Second)
			return nil
		})
		var wg sync.WaitGroup
		for i := range 30 {
			wg.Go(func() {
				time.Sleep(time.Duration(i) * 100 * time.Millisecond)
				mine := done.Add(1)
				require.NoError(t, r.Do(t.Context()))
				require.GreaterOrEqual(t, covered.Load(), mine)
			})
		}
		wg.Wait()
		r.Wait()
		require.LessOrEqual(t, calls, 5)
	})
}

func TestWhoGivesUpLeavesTheCallToOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bad := errors.New("bad")
		r := New(func() error { time.Sleep(time.Minute); return bad })
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		r.Start()
		require.ErrorIs(t, r.Do(ctx), context.DeadlineExceeded)
		require.ErrorIs(t, r.Do(t.Context()), bad)
		r.Wait()
	})
}

func TestEndedContextStartsNoCall(t *testing.T) {
	var calls atomic.Int64
	r := New(func() error { calls.Add(1); return nil })
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, r.Do(ctx), context.Canceled)
	r.Wait()
	require.Zero(t, calls.Load())
}
