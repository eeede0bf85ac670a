package monitor

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/internal/tally"
	"github.com/cairn-storage/cairn/store"
)

func TestIdleClusterWritesNothing(t *testing.T) {
	c := newCluster(t)
	p := c.start(Survey{Name: "none", Every: time.Minute, Wanted: func(context.Context) (bool, error) { return false, nil }})
	p.AddSource(func(_ context.Context, emit Emit) error {
		emit(c.owner, metric.Point{Metric: requests, Unit: metric.Count}) // without samples
		return nil
	})
	for range 3 {
		c.pass(day)
		p.work()
	}
	require.Zero(t, c.writes.Load())
	names, err := c.ListNames(t.Context(), store.NameTable, "", "", 1)
	require.NoError(t, err)
	require.Empty(t, names)
}

func TestProcessesAddUpAndLevelsCountOnce(t *testing.T) {
	c := newCluster(t)
	mounts := metric.Metric{Namespace: "AWS/EFS", MetricName: "ClientConnections"}
	c.pass(time.Minute)
	var p process
	for _, n := range []float64{2, 5} {
		p = c.start()
		p.AddSource(func(_ context.Context, emit Emit) error {
			emit(c.owner, metric.Point{Metric: requests, Unit: metric.Count, Tally: tally.Times(n, 1)})
			emit(c.owner, metric.Point{Metric: mounts, Unit: metric.Count, Tally: tally.Of(3), Level: true})
			return nil
		})
		p.work()
	}
	for _, period := range []time.Duration{time.Minute, 5 * time.Minute, time.Hour} {
		require.Equal(t, []metric.Datapoint{{Time: midnight, Tally: tally.Times(7, 1)}}, p.read(requests, midnight, midnight.Add(day), period))
		require.Equal(t, []metric.Datapoint{{Time: midnight, Tally: tally.Of(3)}}, p.read(mounts, midnight, midnight.Add(day), period))
	}
}

func TestReportsOutlastAnOutageAndCountOnce(t *testing.T) {
	c := newCluster(t)
	p := c.start()
	p.AddSource(func(_ context.Context, emit Emit) error {
		emit(c.owner, metric.Point{Metric: requests, Unit: metric.Count, Tally: tally.Of(1)})
		return nil
	})
	minute := func(broken func(do func() error) error) {
		if c.broken.Store(nil); broken != nil {
			c.broken.Store(&broken)
		}
		c.pass(time.Minute)
		p.report(t.Context(), c.now(), time.Hour)
	}
	total := func() float64 { return p.read(requests, midnight, midnight.Add(day), day)[0].Sum }
	away := func(func() error) error { return store.Errorf(store.KindUnavailable, "do", "no quorum") }
	minute(nil)
	minute(away)
	minute(func(do func() error) error {
		return store.Errorf(store.KindTimeout, "do", "the reply is lost: %v", do())
	})
	minute(nil)
	require.EqualValues(t, 4, total())
	require.Len(t, p.read(requests, midnight, c.now().Add(time.Minute), time.Minute), 4, "each in its own minute")

	minute(away)
	c.pass(metric.ReportLife)
	minute(nil)
	require.EqualValues(t, 5, total(), "what has waited too long is dropped")
}

// D.7: a minute for 15 days, five for 63, an hour for 455.
func TestRetention(t *testing.T) {
	c := newCluster(t)
	p := c.start()
	p.put(load, midnight.Add(time.Minute), 1, 2)
	p.put(load, midnight.Add(2*time.Minute), 3)
	p.put(load, midnight.Add(7*time.Minute), 4)
	for _, at := range []struct {
		days                        time.Duration
		minutes, fives, hours, rows int
	}{{14, 3, 2, 1, 8}, {17, 0, 2, 1, 4}, {71, 0, 0, 1, 2}, {486, 0, 0, 0, 1}} {
		c.clock.Store(int64(at.days * day))
		p.work()
		for period, want := range map[time.Duration]int{time.Minute: at.minutes, 5 * time.Minute: at.fives, time.Hour: at.hours} {
			points := p.read(load, midnight, midnight.Add(time.Hour), period)
			require.Len(t, points, want, "day %d, by %v", at.days, period)
			if period == time.Hour && want > 0 {
				require.Equal(t, tally.Tally{Count: 4, Sum: 10, Min: 1, Max: 4}, points[0].Tally)
			}
		}
		require.Equal(t, at.rows, c.rows("metrics"), "day %d", at.days)
	}
}

func TestPeriodsBeginAtTheStartAndCrossBlocks(t *testing.T) {
	c := newCluster(t)
	p := c.start()
	for i := range 8 {
		p.put(load, midnight.Add(time.Duration(i-4)*time.Minute), float64(i))
	}
	from := midnight.Add(-3 * time.Minute)
	require.Equal(t, []metric.Datapoint{
		{Time: from, Tally: tally.Tally{Count: 5, Sum: 15, Min: 1, Max: 5}}, {Time: from.Add(5 * time.Minute), Tally: tally.Of(6)},
	}, p.read(load, from.Add(20*time.Second), midnight.Add(3*time.Minute), 5*time.Minute))
	require.Len(t, p.read(load, time.Time{}, time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), time.Hour), 2)
}

func TestSeriesAreBounded(t *testing.T) {
	c := newCluster(t)
	p := c.start()
	put := func(from, n int) error {
		points := make([]metric.Point, n)
		for i := range points {
			points[i] = metric.Point{Metric: metric.Metric{Namespace: "App", MetricName: strconv.Itoa(from + i)}, Unit: metric.None, Time: c.now(), Tally: tally.Of(1)}
		}
		return p.Metrics.Put(t.Context(), c.owner, points)
	}
	for from := 0; from < metric.MaxOwn; from += metric.MaxPoints {
		require.NoError(t, put(from, metric.MaxPoints))
	}
	writes := c.writes.Load()
	require.True(t, store.Is(put(metric.MaxOwn-1, 2), store.KindTooLarge))
	require.Equal(t, writes, c.writes.Load(), "nothing of it is written")

	listed := func() (n int) {
		for cursor := []byte{}; cursor != nil; {
			page, next, err := p.Metrics.List(t.Context(), c.owner, metric.Filter{Within: metric.ListedFor}, cursor)
			require.NoError(t, err)
			n, cursor = n+len(page), next
		}
		return n
	}
	require.Equal(t, metric.MaxOwn, listed())
	c.pass(2 * day)
	require.NoError(t, put(0, 1), "one that there is")
	c.pass(13 * day)
	p.work()
	require.NoError(t, put(metric.MaxOwn, 2))
	require.Equal(t, 3, listed())
}

func TestAllOfAnAccountGoesWithIt(t *testing.T) {
	c := newCluster(t)
	p := c.start()
	p.put(load, midnight, 1)
	p.create(1, 1, "")
	require.NoError(t, c.iam.RemoveAccount(t.Context(), "alice"))
	c.pass(day)
	p.work()
	require.Zero(t, c.rows("metrics")+c.rows("alarms"))
}

func TestSurveyRunsOnceASpanAndOutlivesItsProcess(t *testing.T) {
	c := newCluster(t)
	size := metric.Metric{Namespace: "AWS/S3", MetricName: "BucketSizeBytes"}
	runs, during := 0, func() {}
	survey := Survey{
		Name: "size", Every: day, Wanted: func(context.Context) (bool, error) { return true, nil },
		Measure: func(_ context.Context, emit Emit) error {
			runs++
			emit(c.owner, metric.Point{Metric: size, Unit: metric.Bytes, Tally: tally.Of(float64(runs)), Level: true})
			during()
			return nil
		},
	}
	a, b := c.start(survey), c.start(survey)
	for range 2 {
		c.pass(time.Hour)
		a.work()
		b.work()
	}
	require.Equal(t, 1, runs)

	c.pass(day)
	during = func() { // a is paused, which to the others is as if it were dead
		during = func() {}
		b.work()
		require.Equal(t, 3, runs)
	}
	err := a.tend(t.Context(), a.jobs[len(a.jobs)-1])
	require.ErrorIs(t, err, schedule.ErrFenced)
	require.Equal(t, []metric.Datapoint{{Time: midnight, Tally: tally.Of(1)}, {Time: midnight.Add(day), Tally: tally.Of(3)}}, a.read(size, midnight, c.now(), time.Hour))
}

func TestAFailingSurveyRestsBetweenAttempts(t *testing.T) {
	c := newCluster(t)
	runs := 0
	p := c.start(Survey{
		Name: "size", Every: day, Wanted: func(context.Context) (bool, error) { return true, nil },
		Measure: func(context.Context, Emit) error {
			runs++
			return store.Errorf(store.KindUnavailable, "measure", "no leader")
		},
	})
	failures := 0
	for range 150 {
		if p.tend(t.Context(), p.jobs[len(p.jobs)-1]) != nil {
			failures++
		}
		c.pass(time.Minute)
	}
	require.Equal(t, []int{3, 3}, []int{runs, failures})
}
