package notify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/jobs"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// queue returns a rule that sends new objects with a prefix to the target of that name.
func queue(prefix string) string {
	return fmt.Sprintf(`<QueueConfiguration><Id>%s</Id><Queue>arn:aws:sqs:::%[1]s</Queue><Event>s3:ObjectCreated:*</Event>
		<Filter><S3Key><FilterRule><Name>prefix</Name><Value>%[1]s</Value></FilterRule></S3Key></Filter></QueueConfiguration>`, prefix)
}

func document(rules string) []byte { return []byte("<" + Root + ">" + rules + "</" + Root + ">") }

// cell is a bucket in two ranges, whose owner has the targets a and z, in a bubble.
type cell struct {
	t       *testing.T
	mem     *memstore.Store
	b       *bucket.Bucket
	targets *targets.Registry
	metrics *Metrics
	maxOwed int
	a, z    *receiver
	log     receiver // what was logged
}

func inCell(t *testing.T, f func(*cell)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cell{t: t, mem: memstore.New(machine.New()), metrics: NewMetrics(), maxOwed: MaxOwed, a: &receiver{}, z: &receiver{}}
		c.targets = targets.New(c.mem, kms.New(c.mem, [32]byte{1}), &egress.Guard{})
		c.addTarget("a", "first")
		c.addTarget("z", "first")
		n, err := c.mem.CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: "b", Owner: "alice"})
		require.NoError(t, err)
		c.b, err = bucket.Open(n)
		require.NoError(t, err)
		c.mem.Split(c.b.NS(), []byte("m"))
		c.configure(queue("a") + queue("z"))
		f(c)
	})
}

func (c *cell) addTarget(name, token string) {
	spec := targets.Spec{Name: name, Kind: targets.Webhook, URL: "https://example.com", Secrets: map[string]string{targets.Token: "planted-" + token}}
	_, err := c.targets.Add(c.t.Context(), "alice", spec, true)
	require.NoError(c.t, err)
}

// configure tells no gateway, and no range.
func (c *cell) configure(rules string) {
	config, err := Parse(document(rules))
	require.NoError(c.t, err)
	c.b, err = bucket.NewRegistry(c.mem).Update(c.t.Context(), c.b, func(_ *bucket.Bucket, docs *bucket.Docs) error { return Set(docs, config) })
	require.NoError(c.t, err)
}

// put makes objects, whose sizes are their places in the list, and nudges nobody.
func (c *cell) put(keys ...string) {
	rules, err := c.b.Rules()
	require.NoError(c.t, err)
	for i, key := range keys {
		_, err := machine.NewClient(c.mem).Under(rules, machine.Cause{}).Put(c.t.Context(), c.b.NS(), key,
			&machine.Put{Body: machine.Body{Inline: make([]byte, i)}, Size: int64(i)})
		require.NoError(c.t, err)
	}
}

// owed returns how many rows the outbox and the feeds have.
func (c *cell) owed() int {
	rows := machine.NewClient(c.mem)
	changes, _, err := rows.Outbox(c.t.Context(), c.b.NS(), machine.Events, nil, machine.MaxPage)
	require.NoError(c.t, err)
	feeds, err := rows.Feeds(c.t.Context(), c.b.NS())
	require.NoError(c.t, err)
	n := len(changes)
	for _, f := range feeds {
		n += f.Len()
	}
	return n
}

// metric returns the value with those labels, or -1.
func (c *cell) metric(name string, labels ...string) float64 {
	r := prometheus.NewRegistry()
	r.MustRegister(c.metrics)
	families, err := r.Gather()
	require.NoError(c.t, err)
	for _, f := range families {
		for _, m := range f.Metric {
			var has []string
			for _, l := range m.Label {
				has = append(has, l.GetValue())
			}
			if f.GetName() == "cairn_s3_events_"+name && fmt.Sprint(has) == fmt.Sprint(labels) {
				return m.GetCounter().GetValue() + m.GetGauge().GetValue()
			}
		}
	}
	return -1
}

// pass lets time pass, and what it starts come to rest.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// gateway is what a gateway has of events.
type gateway struct {
	*jobs.Runner
	*Notifier
	c     *cell
	steps atomic.Int64 // commands and sends that it can still do: then it is dead
}

var errDead = store.Errorf(store.KindUnavailable, "do", "dead")

func (c *cell) gateway() *gateway {
	g := &gateway{c: c}
	g.steps.Store(1 << 60)
	rows := machine.NewClient(&memstore.Faulty{Store: c.mem, BeforeDo: func(context.Context, []byte, []byte) error { return g.step() }})
	buckets, log := bucket.NewRegistry(c.mem), slog.New(slog.NewTextHandler(&c.log, nil))
	g.Notifier = &Notifier{buckets, rows, c.targets, g.connect, "us-east-1", c.maxOwed, c.metrics, log}
	g.Runner = jobs.Start(jobs.Config{Jobs: c.mem, Buckets: buckets, Rows: rows, Now: time.Now, Logger: log})
	g.Add(g.Job())
	c.t.Cleanup(g.Close)
	return g
}

func (g *gateway) step() error {
	if g.steps.Add(-1) < 0 {
		return errDead
	}
	return nil
}

// put makes objects as a gateway does.
func (g *gateway) put(keys ...string) {
	g.c.put(keys...)
	synctest.Wait()
}

func (g *gateway) connect(_ context.Context, t *targets.Target) (Sink, error) {
	return &fakeSink{g, map[string]*receiver{"a": g.c.a, "z": g.c.z}[t.Name], t.Secret(targets.Token)}, nil
}

// receiver is the other side of a target.
type receiver struct {
	mu       sync.Mutex
	got      []string // KEY:SIZE
	attempts int
	token    string // of the last attempt
	refuse   func(ctx context.Context, event string) error
}

func (r *receiver) set(refuse func(context.Context, string) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refuse = refuse
}

func (r *receiver) events() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.got
}

func (r *receiver) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.got = append(r.got, string(p))
	return len(p), nil
}

func down(context.Context, string) error { return errors.New("planted-first is not welcome") }

func hung(ctx context.Context, _ string) error {
	<-ctx.Done()
	return ctx.Err()
}

type fakeSink struct {
	g     *gateway
	to    *receiver
	token string
}

// Send takes what it can, the last first: a sink may.
func (s *fakeSink) Send(ctx context.Context, batch []Message) (failed error) {
	if err := s.g.step(); err != nil {
		return err
	}
	s.to.mu.Lock()
	s.to.attempts++
	s.to.token = s.token
	refuse := s.to.refuse
	s.to.mu.Unlock()
	for i := range batch {
		var m struct{ Records [1]record }
		assert.NoError(s.g.c.t, json.Unmarshal(batch[len(batch)-1-i].Body, &m))
		o := m.Records[0].S3.Object
		event := fmt.Sprintf("%s:%d", o.Key, *o.Size)
		if refuse != nil {
			if err := refuse(ctx, event); err != nil {
				failed = err
				continue
			}
		}
		_, _ = s.to.Write([]byte(event)) // never fails
	}
	return failed
}

func (s *fakeSink) Close() {}
