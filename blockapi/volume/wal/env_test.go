package wal

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var ctx = context.Background()

// env is a volume whose log is written without the volume around it.
type env struct {
	t        *testing.T
	mem      *memstore.Store
	rows     memstore.Faulty       // of the log; the test itself always reaches them
	before   atomic.Pointer[error] // what becomes of its commands, if it is set
	lose     atomic.Int32          // how many replies are lost
	journals *memstore.Journals
	client   *machine.Client
	ns       store.NS
	branch   machine.Branch
	urged    chan struct{}
	lost     chan error
}

// run runs f in a bubble where time costs nothing.
func run(t *testing.T, f func(e *env), zones ...int) {
	synctest.Test(t, func(t *testing.T) {
		arena.CheckLeaks(t)
		mem := memstore.New(new(machine.Machine))
		mem.SetClock(func() time.Time { return time.Now().AddDate(26, 0, 0) })
		e := &env{
			t: t, mem: mem, journals: memstore.NewJournals(zones...), client: machine.NewClient(mem), ns: store.MakeNS(store.KindBlock, 7),
			urged: make(chan struct{}, 1), lost: make(chan error, 10),
		}
		e.rows = memstore.Faulty{Store: mem, BeforeDo: e.beforeDo, AfterDo: e.afterDo}
		b, err := e.client.CreateVolume(ctx, e.ns, &machine.CreateVolume{Attributes: machine.Attributes{Spec: machine.Spec{Size: 1}}})
		require.NoError(t, err)
		e.branch = b
		f(e)
	})
}

func (e *env) beforeDo(context.Context, []byte, []byte) error {
	if err := e.before.Load(); err != nil {
		return *err
	}
	return nil
}

func (e *env) afterDo(context.Context, []byte, []byte) error {
	if e.lose.Add(-1) >= 0 {
		return store.Errorf(store.KindTimeout, "test", "no reply")
	}
	return nil
}

// claim makes a new owner.
func (e *env) claim() (*Config, *machine.Takeover) {
	t, err := e.client.Volume(ctx, e.ns, e.branch)
	require.NoError(e.t, err)
	t, err = e.client.Claim(ctx, e.ns, &machine.Claim{Branch: e.branch, Owner: "gw", Epoch: t.Volume.Epoch, Lease: 1000, Force: true})
	require.NoError(e.t, err)
	cfg := &Config{
		Journals: e.journals, Rows: machine.NewClient(&e.rows), Family: e.ns, Branch: e.branch, Epoch: t.Volume.Epoch,
		Urge: func() {
			select {
			case e.urged <- struct{}{}:
			default:
			}
		},
		Lost: func(err error) { e.lost <- err },
	}
	return cfg, t
}

// open takes the log over and returns what it replayed: the first byte of each record.
func (e *env) open() (*Log, []byte) {
	cfg, t := e.claim()
	r, err := Recover(within(time.Minute), cfg, t)
	require.NoError(e.t, err)
	var got []byte
	require.NoError(e.t, r.Replay(ctx, nil, func(x *Record) error {
		got = append(got, x.Data[0])
		x.Release()
		return nil
	}))
	l := Open(*cfg, r)
	e.t.Cleanup(func() { stop(l) })
	return l, got
}

func stop(l *Log) {
	l.Fail(store.Errorf(store.KindCanceled, "test", "over"))
	l.Stop()
}

// append puts a record of n bytes b into the log.
func (e *env) append(l *Log, b byte, n int) machine.LSN {
	p := arena.Get(n)
	p[0] = b
	r := Bytes(0, p, nil, nil)
	lsn, err := l.Append(r)
	require.NoError(e.t, err)
	r.ReleaseAll()
	return lsn
}

// write writes a record and returns how long that took.
func (e *env) write(l *Log, b byte, n int) time.Duration {
	began := time.Now()
	require.NoError(e.t, l.Wait(ctx, e.append(l, b, n), false))
	took := time.Since(began)
	synctest.Wait() // the third holder has it too, if it can
	return took
}

func within(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(ctx, d)
	context.AfterFunc(ctx, cancel)
	return ctx
}
