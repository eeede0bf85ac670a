package monitor

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/monitor/alarm"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/internal/tally"
	"github.com/cairn-storage/cairn/store"
)

// The tables of "How alarm state is evaluated when data is missing" in AWS's user guide: 0 is a
// datapoint within the threshold, X one beyond it, - none. D.7.
func TestMissingData(t *testing.T) {
	for _, row := range []struct {
		m              int // of 3
		points, states string
	}{
		{3, "0-X-X", "OK OK OK OK"},
		{3, "0----", "OK OK OK OK"},
		{3, "-----", "INSUFFICIENT_DATA stays ALARM OK"},
		{3, "0XX-X", "ALARM ALARM ALARM ALARM"},
		{3, "--X--", "ALARM stays ALARM OK"},
		{3, "----X", "INSUFFICIENT_DATA stays ALARM OK"},
		{2, "0-X-X", "ALARM ALARM ALARM ALARM"},
		{2, "00X0X", "ALARM ALARM ALARM ALARM"},
		{2, "XX00X", "OK OK OK OK"},
		{2, "0-X--", "OK OK ALARM OK"},
		{2, "----0", "OK OK ALARM OK"},
		{2, "---X-", "ALARM stays ALARM OK"},
	} {
		for i, treat := range []string{"missing", "ignore", "breaching", "notBreaching"} {
			for _, before := range []alarm.State{alarm.OK, alarm.Firing} {
				c := newCluster(t)
				p := c.start()
				for at, point := range row.points + "X" { // the last is in the minute that runs
					if point != '-' {
						p.put(load, midnight.Add(time.Duration(at)*time.Minute), map[rune]float64{'0': 10, 'X': 11}[point])
					}
				}
				c.pass(5*time.Minute + alarm.Settle)
				p.create(row.m, 3, treat)
				p.set(before)
				p.work()
				want := strings.Replace(strings.Fields(row.states)[i], "stays", string(before), 1)
				require.EqualValues(t, want, p.alarm().StateValue, "%d of %s, %s", row.m, row.points, treat)
			}
		}
	}
}

func TestOneChangeThoughTwoEvaluate(t *testing.T) {
	c := newCluster(t)
	a, b := c.start(), c.start()
	a.create(1, 1, "")
	a.put(load, midnight, 11)
	c.pass(time.Minute + alarm.Settle)
	read := b.alarm()
	a.work()
	a.set(alarm.OK)
	require.NoError(t, b.Alarms.Evaluate(t.Context(), c.owner, read), "b was paused")
	b.work() // and the minute is done
	a.drain()
	require.Equal(t, []string{"ALARM", "OK"}, c.told())

	c.pass(time.Minute) // a has died
	b.work()
	require.Equal(t, []string{"ALARM", "OK", "ALARM"}, c.told())
	require.Len(t, b.history(alarm.StateUpdate), 3)
	require.Contains(t, b.alarm().StateReason, "1 out of the last 1 datapoints [11 (01/03/26 00:00:00)] were greater than the threshold (10)")
}

func TestMessagesArriveInOrderAtLeastOnce(t *testing.T) {
	c := newCluster(t)
	a, b := c.start(), c.start()
	a.create(1, 1, "ignore")
	c.refuse = true
	a.set(alarm.Firing)
	a.set(alarm.OK)
	a.drain()
	b.work()
	require.Equal(t, []string{"ALARM"}, c.told(), "it is reserved")
	c.pass(time.Minute)
	b.work()
	a.change(func(c *alarm.Change) error {
		c.Delete(a.alarm())
		return nil
	})

	c.refuse = false
	c.pass(time.Minute)
	b.work()
	require.Equal(t, []string{"ALARM", "ALARM", "ALARM", "OK"}, c.told())
	require.Equal(t, c.arrived[0], c.arrived[2])
	require.NotEqual(t, c.arrived[0].ID, c.arrived[3].ID)
	require.Equal(t, `ALARM: "high" in us-east-1`, c.arrived[0].Subject)
	events := b.history(alarm.Action)
	require.Len(t, events, 3)
	require.Equal(t, "Failed to execute action arn:aws:sns:::hook", events[0].HistorySummary)
	require.NotContains(t, events[0].HistoryData, "10.0.0.7")

	writes := c.writes.Load()
	c.pass(time.Minute)
	b.work()
	require.Equal(t, writes, c.writes.Load(), "nothing is left to do")
	c.pass(31 * day)
	b.work()
	require.Equal(t, 1, c.rows("alarms"), "history expires")
}

func TestMessageIsSentAgainIfItsSenderDies(t *testing.T) {
	c := newCluster(t)
	a, b := c.start(), c.start()
	a.create(1, 1, "ignore")
	a.set(alarm.Firing)
	dies := func(do func() error) error {
		if len(c.told()) > 0 {
			return store.Errorf(store.KindCanceled, "do", "killed")
		}
		return do()
	}
	c.broken.Store(&dies)
	a.drain()
	c.broken.Store(nil)
	for range 2 {
		c.pass(time.Minute)
		b.work()
	}
	require.Equal(t, []string{"ALARM", "ALARM"}, c.told())
}

func TestQueuesAreBounded(t *testing.T) {
	c := newCluster(t)
	p := c.start()
	p.create(1, 1, "ignore")
	for i := range 1001 {
		p.set([]alarm.State{alarm.Firing, alarm.OK}[i%2])
	}
	dropped := p.history(alarm.Action)
	require.Len(t, dropped, 1)
	require.Contains(t, dropped[0].HistoryData, "1000 messages wait")
	c.pass(8 * day)
	p.work()
	require.Empty(t, c.told(), "too old")
	p.set(alarm.OK)
	p.drain()
	require.Equal(t, []string{"OK"}, c.told())
}

// Two processes run by their own timers; the one that has evaluated goes away.
func TestRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		run := func() (p process, stop func()) {
			p = c.start()
			p.cfg.Now = time.Now
			p.Service, _ = New(p.cfg)
			p.AddSource(func(_ context.Context, emit Emit) error {
				emit(c.owner, metric.Point{Metric: requests, Unit: metric.Count, Tally: tally.Of(1)})
				return nil
			})
			ctx, cancel := context.WithCancel(t.Context())
			done := make(chan struct{})
			go func() { p.Run(ctx); close(done) }()
			return p, func() { cancel(); <-done }
		}
		began := time.Now()
		time.Sleep(5 * time.Second)
		a, stopA := run()
		a.create(1, 1, "notBreaching")
		time.Sleep(25 * time.Second)
		require.Equal(t, []string{"OK"}, c.told())
		b, stopB := run()
		defer stopB()
		stopA()
		b.put(load, time.Now(), 11)
		time.Sleep(2 * time.Minute)
		require.Equal(t, []string{"OK", "ALARM"}, c.told())
		require.Equal(t, []metric.Datapoint{{Time: began.UTC(), Tally: tally.Times(2, 1)}, {Time: began.Add(time.Minute).UTC(), Tally: tally.Of(1)}},
			b.read(requests, began, time.Now(), time.Minute), "a has reported as it stopped")
	})
}
