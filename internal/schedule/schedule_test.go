package schedule

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
	"github.com/cairn-storage/cairn/store/storetest"
)

// env is a scheduler with a bucket, in virtual time.
type env struct {
	*Scheduler
	t      *testing.T
	mem    *memstore.Store
	bucket store.Name
	ahead  atomic.Int64 // of the jobs' clock
	runs   atomic.Int32
}

func simulate(t *testing.T, f func(*testing.T, *env)) {
	synctest.Test(t, func(t *testing.T) {
		e := &env{t: t, mem: memstore.New(storetest.Machine{})}
		e.bucket = e.create("b")
		now := func() time.Time { return time.Now().Add(time.Duration(e.ahead.Load())) }
		e.Scheduler = Start(e.mem, now, slog.New(slog.DiscardHandler))
		defer e.Close()
		f(t, e)
	})
}

func (e *env) create(name string) store.Name {
	n, err := e.mem.CreateName(e.t.Context(), store.Name{Kind: store.NameBucket, Name: name})
	require.NoError(e.t, err)
	return n
}

func (e *env) add(j Job, run func(context.Context) (Next, error)) {
	j.JobSpec = storetest.Job
	j.Run = func(ctx context.Context, _ *Run) (Next, error) {
		e.runs.Add(1)
		return run(ctx)
	}
	e.Add(j)
}

func (e *env) write() {
	require.NoError(e.t, storetest.Touch(e.t.Context(), e.mem, e.bucket.NS(), "k"))
}

func (e *env) runsAfter(d time.Duration) int {
	time.Sleep(d)
	synctest.Wait()
	return int(e.runs.Load())
}

func (e *env) list() (lines []string) {
	synctest.Wait()
	list, err := e.mem.ListJobs(e.t.Context())
	require.NoError(e.t, err)
	for _, j := range list.Jobs {
		lines = append(lines, fmt.Sprintf("%s: %s", j.State, j.Reason))
	}
	return lines
}

func TestAnIdleJobRunsOnlyAfterChanges(t *testing.T) {
	simulate(t, func(t *testing.T, e *env) {
		e.add(Job{}, func(ctx context.Context) (Next, error) { return Idle, retry.Sleep(ctx, time.Second) })
		require.Equal(t, 1, e.runsAfter(24*time.Hour))
		require.Empty(t, e.list())
		for range 5 {
			e.write()
		}
		require.Equal(t, 2, e.runsAfter(0))
		require.Equal(t, 3, e.runsAfter(24*time.Hour), "the changes during a run lead to one more")
	})
}

func TestADelayLimitsTheRateOfRuns(t *testing.T) {
	simulate(t, func(t *testing.T, e *env) {
		e.add(Job{Delay: time.Minute}, func(context.Context) (Next, error) { return Idle, nil })
		require.Zero(t, e.runsAfter(29*time.Second))
		for range 600 {
			e.write()
			time.Sleep(time.Second)
		}
		require.InDelta(t, 10, e.runsAfter(0), 1)
	})
}

func TestFailoversDoNotPostponeADelayedJob(t *testing.T) {
	simulate(t, func(t *testing.T, e *env) {
		e.add(Job{Delay: time.Hour}, func(context.Context) (Next, error) { return Idle, nil })
		for range 3 * 60 {
			e.queues[0].Revoke(e.bucket.ID)
			e.queues[0].Assign(e.bucket)
			time.Sleep(time.Minute)
		}
		require.GreaterOrEqual(t, e.runsAfter(0), 2)
	})
}

func TestDueTimesFollowAStepOfTheClock(t *testing.T) {
	simulate(t, func(t *testing.T, e *env) {
		e.add(Job{}, func(context.Context) (Next, error) { return After(time.Hour, "noon"), nil })
		require.Equal(t, 3, e.runsAfter(2*time.Hour))
		require.Equal(t, []string{"waiting: noon"}, e.list())
		e.ahead.Store(int64(time.Hour))
		require.Equal(t, 4, e.runsAfter(10*time.Minute))
	})
}

func TestAFailureIsListedUntilARunSucceeds(t *testing.T) {
	simulate(t, func(t *testing.T, e *env) {
		e.add(Job{}, func(context.Context) (Next, error) {
			switch runs := e.runs.Load(); {
			case runs <= 8:
				return Idle, errors.New("no")
			case runs == 9:
				return Leased(time.Hour), nil
			}
			return Idle, nil
		})
		require.Equal(t, 7, e.runsAfter(63*time.Second))
		e.write()
		require.Equal(t, 7, e.runsAfter(59*time.Second))
		require.Equal(t, 9, e.runsAfter(61*time.Second))
		require.Equal(t, []string{"failing: no"}, e.list())
		require.Equal(t, 10, e.runsAfter(time.Hour))
		require.Empty(t, e.list())
	})
}

func TestADeletionCancelsARunAndFreesItsPlace(t *testing.T) {
	simulate(t, func(t *testing.T, e *env) {
		e.add(Job{AtOnce: 1}, func(ctx context.Context) (Next, error) { return Idle, retry.Sleep(ctx, time.Hour) })
		e.create("other")
		require.Equal(t, []string{"running: ", "waiting: other runs of this job to end"}, e.list())
		require.NoError(t, e.mem.DeleteName(t.Context(), e.bucket.Kind, e.bucket.Name, e.bucket.Gen))
		require.Equal(t, []string{"running: "}, e.list())
		require.Equal(t, 2, e.runsAfter(24*time.Hour))
	})
}

func TestLongRunsMakeRoomForOthers(t *testing.T) {
	simulate(t, func(t *testing.T, e *env) {
		e.add(Job{AtOnce: 2}, func(ctx context.Context) (Next, error) { return Idle, retry.Sleep(ctx, time.Hour) })
		for i := range 9 {
			e.create(fmt.Sprint("other", i))
		}
		require.Equal(t, 2, e.runsAfter(time.Second))
		require.Equal(t, 4, e.runsAfter(longRun))
		require.Equal(t, 8, e.runsAfter(30*time.Minute))
		require.Equal(t, 10, e.runsAfter(time.Hour))
	})
}

func TestAReassignedJobWaitsForItsCancelledRun(t *testing.T) {
	simulate(t, func(t *testing.T, e *env) {
		e.add(Job{}, func(context.Context) (Next, error) {
			time.Sleep(time.Minute)
			return Idle, nil
		})
		e.queues[0].Revoke(e.bucket.ID)
		e.queues[0].Assign(e.bucket)
		require.Equal(t, 1, e.runsAfter(time.Second))
		require.Equal(t, 2, e.runsAfter(time.Hour))
	})
}

func TestARunMayFinishAfterARevocation(t *testing.T) {
	simulate(t, func(t *testing.T, e *env) {
		e.add(Job{Finish: true}, func(ctx context.Context) (Next, error) { return Again, retry.Sleep(ctx, time.Minute) })
		e.queues[0].Revoke(e.bucket.ID)
		require.Equal(t, []string{"running: "}, e.list())
		require.Equal(t, 1, e.runsAfter(time.Hour))
	})
}

func TestAJobAsksForASubstituteOnlyWhileItFails(t *testing.T) {
	simulate(t, func(t *testing.T, e *env) {
		var mended atomic.Bool
		e.add(Job{Claim: time.Minute}, func(ctx context.Context) (Next, error) {
			if mended.Load() {
				<-ctx.Done()
			}
			return Idle, errors.New("no route")
		})
		require.Equal(t, 2, e.runsAfter(2*time.Second))
		require.Empty(t, e.queues[0].Failing())
		before := e.runsAfter(10 * time.Minute)
		require.Len(t, e.queues[0].Failing(), 1)
		require.Equal(t, before+5, e.runsAfter(10*time.Minute), "its claim ends between the runs")
		mended.Store(true)
		e.runsAfter(2 * healthyRun)
		require.Empty(t, e.queues[0].Failing())
	})
}
