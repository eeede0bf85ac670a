package volume

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var ctx = context.Background()

// testing.TB and rapid's T.
type tester interface {
	require.TestingT
	Helper()
	Cleanup(func())
	Errorf(string, ...any)
}

var errTest = store.Errorf(store.KindUnavailable, "test", "not now")

// env is a store with a family of volumes, and the journals.
type env struct {
	t        tester
	mem      *memstore.Store
	store    *faulty
	journals *memstore.Journals
	keys     *kms.Service
	secret   bool // its first volume is encrypted
	cache    *Cache
	ns       store.NS
	rows     *machine.Client
	owners   int
}

// faulty is a store whose calls fail as a test wants: before they have an effect, or
// after.
type faulty struct {
	store.Store
	faults atomic.Pointer[func(call string) (before, after error)]
}

func (f *faulty) SetFaults(g func(call string) (before, after error)) {
	if g == nil {
		f.faults.Store(nil)
		return
	}
	f.faults.Store(&g)
}

func (f *faulty) fault(call string) (before, after error) {
	if g := f.faults.Load(); g != nil {
		return (*g)(call)
	}
	return nil, nil
}

func (f *faulty) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	before, after := f.fault("do")
	if before != nil {
		return nil, before
	}
	reply, err := f.Store.Do(ctx, ns, key, cmd, placed...)
	if err == nil && after != nil {
		return nil, after
	}
	return reply, err
}

func (f *faulty) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	if before, _ := f.fault("ask"); before != nil {
		return nil, before
	}
	return f.Store.Ask(ctx, ns, key, query)
}

func (f *faulty) Put(ctx context.Context, owner store.Owner, class store.Class, payload []byte) (store.Placed, error) {
	if before, _ := f.fault("put"); before != nil {
		return store.Placed{}, before
	}
	return f.Store.Put(ctx, owner, class, payload)
}

func (f *faulty) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	if before, _ := f.fault("get"); before != nil {
		return nil, before
	}
	return f.Store.Get(ctx, ref, off, n)
}

// clock has no blobs from before 2020, not in a bubble either.
func clock() time.Time { return time.Now().AddDate(26, 0, 0) }

// All tests write directly what they can.
func init() { directBytes, directDepth, directAgain = machine.PageSize, 1, true }

func newEnv(t tester, zones ...int) *env {
	arena.CheckLeaks(t)
	if len(zones) == 0 {
		zones = []int{2, 2, 2}
	}
	mem := memstore.New(new(restorable))
	e := &env{t: t, mem: mem, store: &faulty{Store: mem}, journals: memstore.NewJournals(zones...), cache: NewCache(64 << 20), ns: store.MakeNS(store.KindBlock, 7)}
	e.rows, e.keys = machine.NewClient(mem), kms.New(mem, [32]byte{1})
	mem.SetClock(clock)
	t.Cleanup(func() {
		e.cache.Close()
		require.Zero(t, mem.Stats().Buffers)
	})
	return e
}

func (e *env) config() Config {
	e.owners++
	return Config{Store: e.store, Journals: e.journals, Keys: e.keys, Owner: fmt.Sprintf("gw%d", e.owners), Cache: e.cache, Logger: slog.New(slog.DiscardHandler), Clock: clock}
}

func (e *env) create(gib uint32) machine.Branch {
	x := &machine.CreateVolume{Attributes: machine.Attributes{Spec: machine.Spec{Size: gib}}}
	if e.secret {
		id, err := e.keys.Resolve(ctx, "", kms.EBS)
		require.NoError(e.t, err)
		x.Encryption, err = crypt.New(ctx, e.keys, e.ns, id)
		require.NoError(e.t, err)
	}
	b, err := e.rows.CreateVolume(ctx, e.ns, x)
	require.NoError(e.t, err)
	return b
}

func (e *env) open(b machine.Branch) *Volume {
	v, err := Open(ctx, e.config(), e.ns, b, true)
	require.NoError(e.t, err)
	return v
}

func write(v *Volume, off int64, data []byte, fua bool) error {
	p := arena.Get(len(data))
	copy(p, data)
	return v.Write(ctx, p, off, fua)
}

type reader interface {
	Read(context.Context, []byte, int64, *nbd.Holes) error
}

func (e *env) read(v reader, off int64, n int) []byte {
	p := fill(n, 0xa5)
	var holes nbd.Holes
	holes.AllowLoans() // the model reads without
	defer holes.Reset()
	require.NoError(e.t, v.Read(ctx, p, off, &holes))
	if parts := holes.Borrowed(p); parts != nil {
		return bytes.Join(parts, nil)
	}
	require.NoError(e.t, holes.Fill(p))
	return p
}

func fill(n int, b byte) []byte { return bytes.Repeat([]byte{b}, n) }
