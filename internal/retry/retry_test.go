package retry

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func take(b *Backoff, n int) (delays []time.Duration) {
	for range n {
		delays = append(delays, b.Next())
	}
	return delays
}

func TestDelaysDoubleUpToTheLimit(t *testing.T) {
	b := Exponential(10, 75)
	require.Equal(t, []time.Duration{10, 20, 40, 75, 75}, take(&b, 5))
	b.Reset()
	require.Equal(t, []time.Duration{10, 20}, take(&b, 2))
}

func TestLimitNext(t *testing.T) {
	b := Exponential(10, 100)
	b.LimitNext(30)
	require.Equal(t, []time.Duration{10, 20, 40}, take(&b, 3), "a shorter delay is kept")
	b.LimitNext(30)
	require.Equal(t, []time.Duration{30, 60, 100}, take(&b, 3))
	b.Reset()
	require.EqualValues(t, 10, b.Next())
}

func TestJitterSpreadsAroundTheDelay(t *testing.T) {
	b := Jittered(time.Second, time.Second, 0.5)
	delays := take(&b, 1000)
	require.GreaterOrEqual(t, slices.Min(delays), 500*time.Millisecond)
	require.Less(t, slices.Min(delays), 600*time.Millisecond)
	require.Greater(t, slices.Max(delays), 1400*time.Millisecond)
	require.LessOrEqual(t, slices.Max(delays), 1500*time.Millisecond)
}

func TestWaitsEndWithTheDelayTheContextOrAWake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()

		wake := make(chan struct{})
		time.AfterFunc(time.Second, func() { close(wake) })
		require.NoError(t, SleepOrWake(ctx, time.Hour, wake))
		require.Equal(t, time.Second, time.Since(began))

		b := Exponential(3*time.Second, time.Minute)
		require.NoError(t, b.Wait(ctx))
		require.Equal(t, 4*time.Second, time.Since(began))

		require.ErrorIs(t, b.Wait(ctx), context.DeadlineExceeded)
		require.Equal(t, 5*time.Second, time.Since(began))
		require.ErrorIs(t, Sleep(ctx, 0), context.DeadlineExceeded)
	})
}

func TestNothingIsAllocatedBeforeTheFirstWait(t *testing.T) {
	ctx := t.Context()
	require.Zero(t, testing.AllocsPerRun(100, func() {
		b := Jittered(time.Second, time.Minute, 0.5)
		b.LimitNext(time.Second)
		if b.Next() == 0 {
			_ = b.Wait(ctx) // never reached: it shows that Wait does not move b to the heap
		}
		_ = Sleep(ctx, 0)
	}))
}
