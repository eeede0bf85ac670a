package lifecycle

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/jobs"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/tiering"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// cell is a bucket in a bubble, whose clock begins at a midnight.
type cell struct {
	t    *testing.T
	mem  *memstore.Store
	rows *machine.Client
	b    *bucket.Bucket

	expiring atomic.Bool
	expiries atomic.Int32          // commands that were sent
	before   func(nth int32) error // is asked before each of them
	move     func(key string) error
}

const owner = "the owner"

func inCell(t *testing.T, f func(*cell)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cell{t: t, mem: memstore.New(machine.New())}
		c.rows = machine.NewClient(c.mem)
		n, err := c.mem.CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: "b", Owner: owner})
		require.NoError(t, err)
		c.b, err = bucket.Open(n)
		require.NoError(t, err)
		f(c)
	})
}

func (c *cell) set(f bucket.Field, doc string) {
	b, err := bucket.NewRegistry(c.mem).Update(c.t.Context(), c.b, func(_ *bucket.Bucket, docs *bucket.Docs) error {
		docs[f] = []byte(doc)
		return nil
	})
	require.NoError(c.t, err)
	rules, err := b.Rules()
	require.NoError(c.t, err)
	require.NoError(c.t, c.rows.SetRules(c.t.Context(), b.NS(), rules))
}

func (c *cell) setRules(rules ...any) { c.set(bucket.FieldLifecycle, el(Root, rules...)) }

func (c *cell) enableVersions() {
	c.set(bucket.FieldVersioning, el(bucket.VersioningRoot, el("Status", "Enabled")))
}

// lagging reports a change of the bucket a second late if it comes during an expiry, as a node's copy
// of the registry may.
type lagging struct {
	store.Jobs
	store.Worker
	c *cell
}

func (l lagging) AddWorker(job store.JobSpec, w store.Worker) func() {
	l.Worker = w
	return l.Jobs.AddWorker(job, l)
}

func (l lagging) Assign(n store.Name) {
	if l.c.expiring.Load() {
		time.AfterFunc(time.Second, func() { l.Worker.Assign(n) })
		return
	}
	l.Worker.Assign(n)
}

// start starts a gateway's worker.
func (c *cell) start() *Worker {
	rows := machine.NewClient(&memstore.Faulty{Store: c.mem, BeforeDo: func(_ context.Context, _, cmd []byte) error {
		if !bytes.Contains(cmd, []byte(owner)) { // only expiries name him
			return nil
		}
		if nth := c.expiries.Add(1); c.before != nil {
			c.expiring.Store(true)
			defer c.expiring.Store(false)
			return c.before(nth)
		}
		return nil
	}})
	buckets, log := bucket.NewRegistry(c.mem), slog.New(slog.DiscardHandler)
	w := Start(Options{
		Buckets: buckets, Jobs: jobs.Start(jobs.Config{Jobs: lagging{Jobs: c.mem, c: c}, Buckets: buckets, Rows: rows, Now: time.Now, Logger: log}),
		Rows: func(*bucket.Bucket, machine.Cause) (*machine.Client, error) { return rows, nil },
		Move: func(_ context.Context, _ *bucket.Bucket, key string, _ machine.VersionID, _ machine.Transition) error {
			return c.move(key)
		},
		Done: func(*bucket.Bucket, *Action) {},
		Pace: tiering.Pace{Day: calendar.Real, Standard: tiering.StandardTime}, Now: time.Now, Logger: log, Metrics: NewMetrics(),
	})
	c.t.Cleanup(w.Close)
	c.t.Cleanup(w.Jobs.Close)
	return w
}

func (c *cell) put(key string) {
	_, err := c.rows.Put(c.t.Context(), c.b.NS(), key, &machine.Put{})
	require.NoError(c.t, err)
}

func (c *cell) fill(prefix string, n int) {
	for i := range n {
		c.put(fmt.Sprintf("%s%05d", prefix, i))
	}
}

func (c *cell) versions() (all []machine.Version) {
	for l := (machine.ListVersions{List: machine.List{Max: machine.MaxPage}}); ; {
		p, err := c.rows.ListVersions(c.t.Context(), c.b.NS(), l)
		require.NoError(c.t, err)
		if all = append(all, p.Entries...); !p.More {
			return all
		}
		l.After, l.AfterVersion = p.Next, p.NextVersion
	}
}

// run asks for a pass, and returns the status when nothing happens any more.
func (c *cell) run(w *Worker) *Status {
	_, err := w.Ask(c.t.Context(), "b")
	require.NoError(c.t, err)
	return c.after(0, w)
}

func (c *cell) after(d time.Duration, w *Worker) *Status {
	time.Sleep(d)
	synctest.Wait()
	s, err := w.Status(c.t.Context(), "b")
	require.NoError(c.t, err)
	return s
}

const day = 24 * time.Hour

var atOnce = el("Expiration", el("Date", "1999-01-01T00:00:00Z"))

// LC-1, LC-17
func TestPassesBeginAtMidnightOnOneGateway(t *testing.T) {
	inCell(t, func(c *cell) {
		midnight := time.Now().UTC().Add(day)
		time.Sleep(day - time.Hour)
		c.put("now")
		c.put("tomorrow")
		c.setRules(rule(el("Prefix", "now"), atOnce), rule(el("Prefix", "tomorrow"), expire(1)))
		w, _ := c.start(), c.start()
		s := c.after(time.Hour-time.Millisecond, w)
		require.Equal(t, Progress{Next: midnight, Digest: s.Digest}, s.Progress, "a rule can be taken back until then")

		s = c.after(time.Millisecond, w)
		require.Equal(t, &Pass{Began: midnight, Ended: midnight, Tally: Tally{2, map[Kind]Count{KindExpire: {Count: 1}}}}, s.Last)
		c.after(day-time.Millisecond, w)
		require.Len(t, c.versions(), 1)
		c.after(time.Millisecond, w)
		require.Empty(t, c.versions())
		require.EqualValues(t, 2, c.expiries.Load())
	})
}

func TestAPageTakesOneCommandAndAnotherGatewayGoesOnBehindIt(t *testing.T) {
	inCell(t, func(c *cell) {
		c.fill("a/", 5)
		c.fill("b/", 2500)
		c.fill("c/", 5)
		c.setRules(rule(el("Prefix", "b/"), atOnce))
		c.before = func(nth int32) error {
			if nth == 2 {
				return store.Errorf(store.KindUnavailable, "do", "cut off")
			}
			return nil
		}
		first := c.start()
		s := c.run(first)
		require.Equal(t, "b/00999", s.Running.Cursor.Key)
		first.Jobs.Close()
		c.put("b/00000") // lies before the cursor

		s = c.after(time.Minute, c.start())
		require.Nil(t, s.Running)
		require.Equal(t, Tally{2500, map[Kind]Count{KindExpire: {Count: 2500}}}, s.Last.Tally)
		require.EqualValues(t, 3+1, c.expiries.Load())
		require.Len(t, c.versions(), 11)
	})
}

func TestARuleThatIsRemovedDoesNotGetAnotherPage(t *testing.T) {
	inCell(t, func(c *cell) {
		c.fill("", 2100)
		c.setRules(rule(all, atOnce))
		c.before = func(int32) error {
			c.set(bucket.FieldLifecycle, "")
			return nil
		}
		w := c.start()
		c.run(w)
		require.False(t, c.after(time.Hour, w).Active)
		require.Len(t, c.versions(), 1100)
		_, err := w.Ask(t.Context(), "b")
		require.True(t, store.Is(err, store.KindPrecondition))
	})
}

func TestChangedRulesWaitForMidnightAlsoInTheMiddleOfAPass(t *testing.T) {
	inCell(t, func(c *cell) {
		c.fill("", 1100)
		c.setRules(rule(all, atOnce))
		c.before = func(nth int32) error {
			if nth == 1 {
				c.setRules(rule(el("ID", "another"), all, atOnce))
			}
			return nil
		}
		w := c.start()
		c.run(w)
		require.True(t, c.after(day-time.Millisecond, w).Paused)
		require.Len(t, c.versions(), 100)
		require.False(t, c.after(time.Millisecond, w).Paused)
		require.Empty(t, c.versions())
	})
}

// LC-5, LC-7; and a dry run says what a pass then does.
func TestKeysThatCrossPages(t *testing.T) {
	inCell(t, func(c *cell) {
		c.enableVersions()
		c.fill("a", 999)
		c.put("b")
		_, err := c.rows.Delete(t.Context(), c.b.NS(), "b", machine.Removal{}) // the last of the first page
		require.NoError(t, err)
		c.fill("c", 995)
		for range 1500 { // of which two are in the second page
			c.put("d")
		}
		c.setRules(rule(all, markers, expireOld(1, keep(5))))
		was := c.versions()
		time.Sleep(2 * day)

		w, said := c.start(), Tally{}
		for from := (Cursor{}); !from.Done; {
			p, err := w.Preview(t.Context(), "b", time.Time{}, from)
			require.NoError(t, err)
			for i := range p.Actions {
				said.Add(&p.Actions[i])
			}
			said.Examined, from = said.Examined+int64(p.Examined), p.Next
		}
		require.Equal(t, Tally{int64(len(was)), map[Kind]Count{KindExpire: {Count: 1494}}}, said)
		require.Len(t, c.versions(), len(was))
		require.Equal(t, said, c.run(w).Last.Tally)
		require.Equal(t, was[:len(was)-1494], c.versions())
	})
}

func TestAMoveThatFailsDoesNotHoldUpTheOthers(t *testing.T) {
	inCell(t, func(c *cell) {
		c.fill("", 3)
		c.setRules(rule(el("Filter", el("ObjectSizeLessThan", 1)), el("Transition", el("Date", "1999-01-01T00:00:00Z"), el("StorageClass", "GLACIER"))))
		c.move = func(key string) error {
			return map[string]error{
				"00000": store.Errorf(store.KindNoSpace, "move", "the archive is full"),
				"00001": store.Errorf(store.KindNotFound, "move", "deleted meanwhile"),
			}[key]
		}
		last := c.run(c.start()).Last
		require.EqualValues(t, 1, last.Actions[KindTransition].Count)
		require.EqualValues(t, 1, last.Failed)
		require.Contains(t, last.Failure, "the archive is full")
	})
}

func TestABucketWithoutSuchWorkHasNoJob(t *testing.T) {
	inCell(t, func(c *cell) {
		c.put("k")
		w := c.start()
		require.Equal(t, &Status{Bucket: "b"}, c.after(time.Hour, w))
		require.NoError(t, w.ExpectTiered(t.Context(), c.b))
		require.EqualValues(t, 1, c.after(day, w).Last.Examined)
	})
}

func TestStoredFormats(t *testing.T) {
	const golden = "\x01" + `{"next":"2014-01-19T00:00:00Z","running":{"began":"2014-01-15T10:30:00Z","asked":1,` +
		`"cursor":{"prefix":"a/","key":"a/k","version":[7,0,0,0,0,0,0,0,0,0,0,0],"since":2,"newer":3},` +
		`"examined":4,"actions":{"expire":{"count":5,"bytes":6}},"failed":0}}`
	p := Progress{Next: due, Running: &Pass{
		Began: made, Asked: 1, Cursor: Cursor{Prefix: "a/", Key: "a/k", Version: machine.VersionID{7}, place: place{2, 3}},
		Tally: Tally{4, map[Kind]Count{KindExpire: {5, 6}}},
	}}
	require.Equal(t, golden, string(p.encode()))
	back, err := decodeProgress([]byte(golden))
	require.NoError(t, err)
	require.Equal(t, p, back)
	_, err = decodeProgress([]byte("\x02{}"))
	require.True(t, store.Is(err, store.KindUnknownFormat))

	m, err := marksSetting.Parse([]byte{1, 1, 0, 0, 0, 0, 0, 0, 0, 0, 9})
	require.NoError(t, err)
	require.Equal(t, &marks{Tiered: true, Asked: 9}, m)
	_, err = marksSetting.Parse([]byte{2, 1, 0, 0, 0, 0, 0, 0, 0, 0, 9})
	require.Error(t, err)
}
