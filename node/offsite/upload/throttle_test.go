package upload

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestUploadsYieldToClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var slowdown uint32
		throttle := newThrottle(func() uint32 { return slowdown })
		// busy returns the share of some time in which one sender works.
		busy := func(percent uint32, d time.Duration) float64 {
			slowdown = percent
			var worked time.Duration
			for began := time.Now(); time.Since(began) < d; worked += 10 * time.Millisecond {
				done, err := throttle.admit(t.Context(), store.MaxBlob)
				require.NoError(t, err)
				time.Sleep(10 * time.Millisecond)
				done()
			}
			return float64(worked) / float64(d)
		}
		require.Equal(t, 1.0, busy(0, time.Second), "without clients")
		require.Less(t, busy(100, time.Second), 0.15, "it starts slowly")
		require.Greater(t, busy(100, time.Minute), 0.7)
		require.InDelta(t, 0.17, busy(200, time.Minute), 0.05)
	})
}
