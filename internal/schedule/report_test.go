package schedule

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/storetest"
)

func TestAJobThatKeepsFailingIsStuckUntil(t *testing.T) {
	for name, recovered := range map[string]func(context.Context) (Next, error){
		"it succeeds":            func(context.Context) (Next, error) { return Idle, nil },
		"it keeps running":       func(ctx context.Context) (Next, error) { return Idle, retry.Sleep(ctx, time.Hour) },
		"another process has it": func(context.Context) (Next, error) { return Idle, ErrFenced },
		"it is revoked":          nil,
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, e *env) {
				tracker := retry.NewTracker(slog.New(slog.DiscardHandler))
				e.mem.Tracker = tracker
				var fixed atomic.Bool
				e.add(Job{}, func(ctx context.Context) (Next, error) {
					if fixed.Load() {
						return recovered(ctx)
					}
					return Idle, errors.New("no role")
				})
				e.runsAfter(59 * time.Second)
				require.Empty(t, tracker.Stuck())
				e.runsAfter(time.Second)
				require.Len(t, tracker.Stuck(), 1)
				require.Equal(t, store.Work{Kind: storetest.Job.Name, Resource: "bucket b"}, tracker.Stuck()[0].Work)
				require.EqualError(t, tracker.Stuck()[0].Err, "no role")

				if recovered == nil {
					e.queues[0].Revoke(e.bucket.ID)
				}
				fixed.Store(true)
				e.runsAfter(2 * time.Minute)
				require.Empty(t, tracker.Stuck())
			})
		})
	}
}
