package quota

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/usage"
	"github.com/cairn-storage/cairn/store"
)

// account is bytes that take a while to measure.
type account struct {
	bytes, measurements atomic.Int64
	takes               time.Duration
}

func (a *account) keeper(t *testing.T) *Keeper {
	k := New(func(context.Context, string) (usage.Count, bool, error) {
		a.measurements.Add(1)
		found := a.bytes.Load()
		time.Sleep(a.takes)
		return usage.Count{Bytes: found}, false, nil
	})
	t.Cleanup(k.Close)
	return k
}

// write adds a byte within a quota of 100.
func (a *account) write(t *testing.T, k *Keeper) error {
	release, err := k.Reserve(t.Context(), "a", usage.Count{Bytes: 100}, usage.Count{Bytes: 1})
	if err == nil {
		time.Sleep(70 * time.Millisecond)
		a.bytes.Add(1)
		release()
	}
	return err
}

func TestOneGatewayFillsTheQuotaAndNoMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &account{takes: 30 * time.Millisecond}
		k := a.keeper(t)
		var writers sync.WaitGroup
		for range 3 {
			writers.Go(func() {
				for range 60 {
					_ = a.write(t, k)
				}
			})
		}
		writers.Wait()
		require.EqualValues(t, 100, a.bytes.Load())
		require.Equal(t, Reason, store.ReasonOf(a.write(t, k)))
		a.bytes.Add(-1)
		time.Sleep(time.Nanosecond)
		require.NoError(t, a.write(t, k), "what was deleted is free at once")
	})
}

func TestOtherGatewaysAreSeenWithinAPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &account{takes: time.Millisecond}
		k := a.keeper(t)
		require.NoError(t, a.write(t, k))
		a.bytes.Store(100)
		for began := time.Now(); a.write(t, k) == nil; {
			require.Less(t, time.Since(began), period+200*time.Millisecond)
		}
	})
}

func TestALargeAccountIsMeasuredATenthOfTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &account{takes: 8 * time.Second}
		a.bytes.Store(100)
		k := a.keeper(t)
		require.True(t, store.Is(a.write(t, k), store.KindUnavailable))
		for range 800 {
			require.Equal(t, Reason, store.ReasonOf(a.write(t, k)))
			time.Sleep(time.Second)
		}
		require.InDelta(t, 10, a.measurements.Load(), 1)
	})
}

func TestWhatCannotBeMeasuredIsNotLetIn(t *testing.T) {
	broken := errors.New("no quorum")
	k := New(func(context.Context, string) (usage.Count, bool, error) { return usage.Count{}, false, broken })
	defer k.Close()
	_, err := k.Reserve(t.Context(), "a", usage.Count{Objects: 1}, usage.Count{Objects: 1})
	require.ErrorIs(t, err, broken)
}

func TestGatewaysInTurnDoNotPassTheQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &account{takes: time.Microsecond}
		var keepers []*Keeper
		for range gateways {
			keepers = append(keepers, a.keeper(t))
		}
		for i := range 300 {
			time.Sleep(time.Microsecond)
			if release, err := keepers[i%gateways].Reserve(t.Context(), "a", usage.Count{Bytes: 1000}, usage.Count{Bytes: 10}); err == nil {
				a.bytes.Add(10)
				release()
			}
		}
		require.EqualValues(t, 1000, a.bytes.Load())
	})
}

func TestWritesGoOnWhileABucketIsFirstCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var counted atomic.Int64
		k := New(func(context.Context, string) (usage.Count, bool, error) {
			time.Sleep(10 * time.Millisecond)
			found := min(counted.Add(1), 1000)
			return usage.Count{Bytes: found}, found < 1000, nil
		})
		defer k.Close()
		reserve := func() error {
			_, err := k.Reserve(t.Context(), "a", usage.Count{Bytes: 500}, usage.Count{Bytes: 1})
			return err
		}
		began := time.Now()
		require.NoError(t, reserve())
		require.Equal(t, 10*time.Millisecond, time.Since(began))
		time.Sleep(time.Minute)
		require.EqualValues(t, 1000, counted.Load(), "it is counted to the end without further writes")
		require.Equal(t, Reason, store.ReasonOf(reserve()))
	})
}
