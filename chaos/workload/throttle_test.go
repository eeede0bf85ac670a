package workload

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestThrottle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rest := func(throttle *Throttle) time.Duration {
			began := time.Now()
			require.NoError(t, throttle.rest(t.Context(), time.Second))
			return time.Since(began)
		}
		on, off := &Throttle{After: time.Minute}, &Throttle{}
		on.Reset()
		off.Reset()
		require.Equal(t, time.Second, rest(on))

		time.Sleep(time.Minute)
		require.Equal(t, throttleFactor*time.Second, rest(on))
		require.Equal(t, time.Second, rest(off))
		require.Equal(t, time.Second, rest(nil))

		time.AfterFunc(2500*time.Millisecond, on.Reset)
		require.Equal(t, 3*time.Second, rest(on), "a reset ends a long rest")
	})
}
