package blob

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSlowdownIsAgainstCalmTimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l latencies
		window := func(tail time.Duration, calm bool) int {
			for range 98 {
				l.add(time.Now().Add(-time.Millisecond))
			}
			l.add(time.Now().Add(-tail))
			l.add(time.Now().Add(-tail))
			return int(l.slowdown(func() bool { return calm }))
		}
		require.Equal(t, 100, window(time.Second, true), "there are clients, and no usual latency yet")
		require.Equal(t, 100, window(time.Second, true))
		for range 100 {
			require.Equal(t, 300, window(3*time.Second, false))
		}
		time.Sleep(maxWindow)
		require.Zero(t, l.slowdown(nil), "the clients are gone")
	})
}
