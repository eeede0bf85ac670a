package schedule

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/storetest"
)

func succeed(context.Context) error { return nil }

func TestWorkEndsWithItsLease(t *testing.T) {
	noLeader := store.Errorf(store.KindUnavailable, "renew", "no leader")
	for failure, lasts := range map[error]time.Duration{ErrFenced: 11 * time.Second, noLeader: 30 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			var released error
			f := Fence{
				Lease:      30 * time.Second,
				RenewEvery: 8 * time.Second,
				Claim:      func(ctx context.Context) error { return retry.Sleep(ctx, 3*time.Second) },
				Renew:      func(context.Context) error { return failure },
				Release: func(_ context.Context, err error) error {
					released = err
					return nil
				},
			}
			err := f.Hold(t.Context(), func(ctx context.Context) error { return retry.Sleep(ctx, time.Hour) })
			require.ErrorIs(t, err, failure)
			require.ErrorIs(t, released, failure)
			require.Equal(t, lasts, time.Since(began), "the lease counts from before the claim")
		})
	}
}

func TestARunWithoutTheClaimNeitherWorksNorReleases(t *testing.T) {
	f := Fence{Claim: func(context.Context) error { return ErrFenced }}
	require.ErrorIs(t, f.Hold(t.Context(), nil), ErrFenced)
}

func TestACanceledRunReleasesItsClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		began := time.Now()
		f := Fence{Lease: time.Minute, RenewEvery: time.Second, Claim: succeed, Renew: succeed}
		f.Release = func(ctx context.Context, failure error) error {
			require.ErrorIs(t, failure, context.Canceled)
			return retry.Sleep(ctx, time.Hour)
		}
		err := f.Hold(ctx, func(context.Context) error {
			cancel()
			return nil
		})
		require.ErrorIs(t, err, context.Canceled)
		require.Equal(t, lastReleaseTime, time.Since(began))
	})
}

func TestAFencedRunIsRepeatedWithANewToken(t *testing.T) {
	simulate(t, func(t *testing.T, e *env) {
		tokens := make(chan Token, 100)
		e.Add(Job{JobSpec: storetest.Job, Run: func(_ context.Context, run *Run) (Next, error) {
			tokens <- run.Token
			if e.runs.Add(1) > 10 {
				return Idle, nil
			}
			return Idle, fmt.Errorf("save the cursor: %w", ErrFenced)
		}})
		require.Equal(t, 6, e.runsAfter(5*fencedWait))
		require.Equal(t, []string{"waiting: the lease of another worker to end"}, e.list())
		require.Empty(t, e.queues[0].Failing())
		require.Equal(t, 11, e.runsAfter(time.Hour))

		close(tokens)
		seen := map[Token]bool{0: true}
		for token := range tokens {
			require.False(t, seen[token])
			require.True(t, token.SameScheduler(e.NewToken()))
			require.False(t, token.SameScheduler(newTokens().next()))
			seen[token] = true
		}
	})
}

func TestAFencedRunDoesNotHideEarlierFailures(t *testing.T) {
	simulate(t, func(t *testing.T, e *env) {
		e.add(Job{}, func(context.Context) (Next, error) {
			if e.runs.Load() <= stuckAfter {
				return Idle, errors.New("no route")
			}
			return Idle, ErrFenced
		})
		e.runsAfter(time.Minute)
		require.Len(t, e.queues[0].Failing(), 1, "the substitute that holds the job must keep it")
	})
}

func TestARunInheritsOnlyFromItsScheduler(t *testing.T) {
	own := newTokens()
	earlier := uint64(own.next())
	token := own.next()
	require.Equal(t, earlier, token.Inherit(earlier))
	require.Equal(t, uint64(token), token.Inherit(uint64(newTokens().next())))
	require.Equal(t, uint64(token), token.Inherit(0))
}
