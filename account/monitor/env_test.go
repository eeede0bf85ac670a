package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor/alarm"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/internal/tally"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

const day = 24 * time.Hour

var (
	midnight = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	load     = metric.Metric{Namespace: "App", MetricName: "Load", Dimensions: []metric.Dimension{{Name: "Host", Value: "a"}}}
	requests = metric.Metric{Namespace: "AWS/S3", MetricName: "AllRequests"}
)

// cluster is a store with a clock, an account and its target.
type cluster struct {
	*memstore.Store
	t     *testing.T
	iam   *iam.Service
	owner string
	clock atomic.Int64 // since midnight

	writes atomic.Int64
	// broken, if it is set, is given the outcome of each write, and returns what its caller hears.
	broken atomic.Pointer[func(do func() error) error]

	mu      sync.Mutex
	refuse  bool
	arrived []alarm.Message
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{Store: memstore.New(table.Machine{}), t: t}
	c.iam = iam.New(c.Store, [32]byte{1})
	a, err := c.iam.CreateAccount(t.Context(), "alice")
	require.NoError(t, err)
	c.owner = a.CanonicalID
	return c
}

func (c *cluster) now() time.Time       { return midnight.Add(time.Duration(c.clock.Load())) }
func (c *cluster) pass(d time.Duration) { c.clock.Add(int64(d)) }

func (c *cluster) Do(ctx context.Context, ns store.NS, key, cmd []byte, _ ...store.Placed) (reply []byte, err error) {
	c.writes.Add(1)
	do := func() error {
		reply, err = c.Store.Do(ctx, ns, key, cmd)
		return err
	}
	if f := c.broken.Load(); f != nil {
		return nil, (*f)(do)
	}
	err = do()
	return reply, err
}

func (c *cluster) Check(context.Context, string, string) error { return nil }

// Send notes also what it refuses: a target may fail after it has got a message.
func (c *cluster) Send(_ context.Context, _, _ string, m *alarm.Message) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.arrived = append(c.arrived, *m); c.refuse {
		return errors.New("10.0.0.7 answered 500")
	}
	return nil
}

// told returns the new states in the messages that have arrived.
func (c *cluster) told() (states []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.arrived {
		var body struct{ NewStateValue string }
		require.NoError(c.t, json.Unmarshal([]byte(m.Body), &body))
		states = append(states, body.NewStateValue)
	}
	return states
}

// process is a gateway whose minutes the test makes pass.
type process struct {
	*Service
	c *cluster
}

func (c *cluster) start(surveys ...Survey) process {
	s, err := New(Config{Store: c, IAM: c.iam, Targets: c, Surveys: surveys, Region: "us-east-1", Now: c.now, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(c.t, err)
	return process{s, c}
}

// work does what Run does once a minute.
func (p process) work() {
	ctx := p.c.t.Context()
	p.report(ctx, p.c.now().Add(-time.Minute), time.Hour)
	for _, j := range p.jobs {
		require.NoError(p.c.t, p.tend(ctx, j))
	}
	p.drain()
}

func (p process) drain() {
	for {
		select {
		case <-p.Alarms.Due():
			p.Alarms.Deliver(p.c.t.Context())
		default:
			return
		}
	}
}

func (p process) put(m metric.Metric, at time.Time, values ...float64) {
	var points []metric.Point
	for _, v := range values {
		points = append(points, metric.Point{Metric: m, Unit: metric.Count, Time: at, Tally: tally.Of(v)})
	}
	require.NoError(p.c.t, p.Metrics.Put(p.c.t.Context(), p.c.owner, points))
}

func (p process) read(m metric.Metric, from, to time.Time, period time.Duration) []metric.Datapoint {
	points, err := p.Metrics.Read(p.c.t.Context(), p.c.owner, metric.Query{Metric: m, From: from, To: to, Period: period})
	require.NoError(p.c.t, err)
	return points
}

func (p process) change(f func(*alarm.Change) error) {
	require.NoError(p.c.t, p.Alarms.Change(p.c.t.Context(), p.c.owner, f))
}

// create adds the alarm "high": the load is above 10 in m of n minutes.
func (p process) create(m, n int, treat string) {
	hook := []string{"arn:aws:sns:::hook"}
	p.change(func(c *alarm.Change) error {
		return c.Create(alarm.Definition{
			AlarmName: "high", Metric: load, Statistic: metric.Maximum, Period: 60, EvaluationPeriods: n, DatapointsToAlarm: m,
			Threshold: new(10.0), ComparisonOperator: "GreaterThanThreshold", TreatMissingData: treat, AlarmActions: hook, OKActions: hook,
		}, nil)
	})
}

func (p process) alarm() *alarm.Alarm {
	a, err := p.Alarms.Get(p.c.t.Context(), p.c.owner, "high")
	require.NoError(p.c.t, err)
	return a
}

func (p process) set(s alarm.State) {
	p.change(func(c *alarm.Change) error {
		c.SetState(p.alarm(), s, "a test", "")
		return nil
	})
}

func (p process) history(kind string) (events []*alarm.Event) {
	for e, err := range p.Alarms.History(p.c.t.Context(), p.c.owner, false, 0) {
		require.NoError(p.c.t, err)
		if e.HistoryItemType == kind {
			events = append(events, e)
		}
	}
	return events
}

// rows counts those of the account in a table.
func (c *cluster) rows(name string) (n int) {
	for _, err := range table.Open(c, name).All(c.t.Context(), c.owner, table.Range{}) {
		require.NoError(c.t, err)
		n++
	}
	return n
}
