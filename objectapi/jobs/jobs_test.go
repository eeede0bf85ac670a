package jobs

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// cell is a bucket that wants a job, in a bubble.
type cell struct {
	t   *testing.T
	mem *memstore.Store
	b   *bucket.Bucket

	pending atomic.Bool
}

func newCell(t *testing.T) *cell {
	c := &cell{t: t, mem: memstore.New(machine.New())}
	docs := bucket.Docs{bucket.FieldLifecycle: []byte("first")}
	n, err := c.mem.CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: "b", Attrs: docs.Encode()})
	require.NoError(t, err)
	c.b, err = bucket.Open(n)
	require.NoError(t, err)
	return c
}

// runner starts one that can change no row while cut is set.
func (c *cell) runner(cut *atomic.Bool, run func(context.Context, *bucket.Bucket, *Turn) (time.Duration, error)) *Runner {
	rows := &memstore.Faulty{Store: c.mem, BeforeDo: func(context.Context, []byte, []byte) error {
		if cut != nil && cut.Load() {
			return store.Errorf(store.KindUnavailable, "do", "cut off")
		}
		return nil
	}}
	r := Start(Config{c.mem, bucket.NewRegistry(c.mem), machine.NewClient(rows), time.Now, slog.New(slog.DiscardHandler)})
	r.Add(Job{
		Name: "job", Wants: func(b *bucket.Bucket) bool { return b.Has(bucket.FieldLifecycle) }, AtOnce: 1,
		Watches: store.AllCols, Pending: func(context.Context, store.NS, store.Time) (bool, error) { return c.pending.Load(), nil },
		Run: func(ctx context.Context, b *bucket.Bucket, turn *Turn) (time.Duration, error) {
			c.pending.Store(false)
			return run(ctx, b, turn)
		},
	})
	c.t.Cleanup(r.Close)
	return r
}

// nudge writes a row that stands for new work.
func (c *cell) nudge() {
	c.pending.Store(true)
	_, err := machine.NewClient(c.mem).Move(c.t.Context(), c.b.NS(), &machine.Move{Job: "other", Step: machine.Wake})
	require.NoError(c.t, err)
}

func (c *cell) set(doc string) {
	_, err := bucket.NewRegistry(c.mem).Update(c.t.Context(), c.b, func(_ *bucket.Bucket, docs *bucket.Docs) error {
		docs[bucket.FieldLifecycle] = []byte(doc)
		return nil
	})
	require.NoError(c.t, err)
}

func TestAJobRunsOnceWhenItIsDueHoweverManyCouldRunIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCell(t)
		var runs atomic.Int32
		for range 3 {
			c.runner(nil, func(context.Context, *bucket.Bucket, *Turn) (time.Duration, error) {
				runs.Add(1)
				time.Sleep(2 * lease)
				return time.Hour - 2*lease, nil
			})
		}
		time.Sleep(3*time.Hour + 30*time.Minute)
		require.EqualValues(t, 4, runs.Load())
		c.nudge()
		synctest.Wait()
		require.EqualValues(t, 5, runs.Load())
		c.nudge()
		time.Sleep(2*lease + time.Second)
		require.EqualValues(t, 6, runs.Load())
	})
}

func TestAnotherGoesOnFromTheStateOfOneThatIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCell(t)
		var cut, running atomic.Bool
		c.runner(&cut, func(ctx context.Context, _ *bucket.Bucket, turn *Turn) (time.Duration, error) {
			running.Store(true)
			defer running.Store(false)
			err := turn.Save(ctx, []byte("half"))
			cut.Store(true)
			<-ctx.Done()
			return 0, err
		})
		time.Sleep(time.Second)
		found := make(chan string, 1)
		c.runner(nil, func(_ context.Context, _ *bucket.Bucket, turn *Turn) (time.Duration, error) {
			found <- string(turn.State())
			return time.Hour, nil
		})
		time.Sleep(lease - 2*time.Second)
		require.Empty(t, found)
		time.Sleep(3 * time.Second)
		require.Equal(t, "half", <-found)
		require.False(t, running.Load())
	})
}

func TestAChangeOfTheBucketEndsARunAndStartsAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCell(t)
		var by atomic.Value
		c.runner(nil, func(ctx context.Context, b *bucket.Bucket, _ *Turn) (time.Duration, error) {
			by.Store(string(b.Doc(bucket.FieldLifecycle)))
			<-ctx.Done()
			by.Store("")
			return time.Hour, nil
		})
		for _, doc := range []string{"first", "second", ""} {
			c.set(doc)
			time.Sleep(2 * time.Second)
			synctest.Wait()
			require.Equal(t, doc, by.Load())
		}
		list, err := c.mem.ListJobs(t.Context())
		require.NoError(t, err)
		require.Empty(t, list.Jobs)
	})
}

func TestNudgesDoNotHurryAJobThatFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCell(t)
		var runs atomic.Int32
		c.runner(nil, func(context.Context, *bucket.Bucket, *Turn) (time.Duration, error) {
			runs.Add(1)
			return 0, errors.New("no")
		})
		for range 200 {
			c.nudge()
			time.Sleep(100 * time.Millisecond)
		}
		require.EqualValues(t, 5, runs.Load()) // after 0, 1, 3, 7 and 15 s
	})
}

func TestANudgeWaitsForTheTurnOfAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCell(t)
		var runs atomic.Int32
		run := func(context.Context, *bucket.Bucket, *Turn) (time.Duration, error) {
			runs.Add(1)
			time.Sleep(5 * time.Second)
			return time.Hour, nil
		}
		c.runner(nil, run)
		time.Sleep(time.Second)
		c.runner(nil, run)
		c.nudge()
		time.Sleep(3 * time.Second)
		require.EqualValues(t, 1, runs.Load())
		time.Sleep(3 * time.Second)
		require.EqualValues(t, 2, runs.Load())
	})
}

func TestARunnerDoesNotWaitForItsOwnEarlierRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCell(t)
		var cut atomic.Bool
		turns := make(chan *Turn, 2)
		var runs atomic.Int32
		c.runner(&cut, func(_ context.Context, _ *bucket.Bucket, turn *Turn) (time.Duration, error) {
			turns <- turn
			if runs.Add(1) == 1 {
				cut.Store(true) // so the release fails
				return time.Hour, nil
			}
			time.Sleep(5 * time.Second)
			return time.Hour, nil
		})
		synctest.Wait()
		cut.Store(false)
		time.Sleep(2 * time.Second)
		require.Len(t, turns, 2)
		first, second := <-turns, <-turns
		require.ErrorIs(t, first.Save(t.Context(), []byte("late")), schedule.ErrFenced)
		require.NoError(t, second.Save(t.Context(), []byte("current")))
	})
}

// A gateway of release 0.3.0 holds turns under an ID of its own.
func TestTurnsExcludeAHolderOfThePreviousRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCell(t)
		const id = 0x5EED_0000_0000_0001
		holds := func(step machine.Step) bool {
			row, err := machine.NewClient(c.mem).Move(t.Context(), c.b.NS(), &machine.Move{Job: "job", Step: step, Holder: id, For: lease})
			require.NoError(t, err)
			return row.Holder == id
		}
		require.True(t, holds(machine.Take))
		var runs atomic.Int32
		c.runner(nil, func(ctx context.Context, _ *bucket.Bucket, _ *Turn) (time.Duration, error) {
			runs.Add(1)
			<-ctx.Done()
			return 0, nil
		})
		for range 6 {
			time.Sleep(lease / 3)
			require.True(t, holds(machine.Keep))
		}
		require.Zero(t, runs.Load())
		time.Sleep(5 * lease)
		require.EqualValues(t, 1, runs.Load())
		require.False(t, holds(machine.Keep))
		require.False(t, holds(machine.TakeEarly))
	})
}
