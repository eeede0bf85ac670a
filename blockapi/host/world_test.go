package host

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// world has everything that the hosts of a test share: the store, the journals and
// the way between them.
type world struct {
	t        testing.TB
	store    *memstore.Store
	journals *memstore.Journals
	net      *memstore.Peers

	registerer prometheus.Registerer // of processes that start
	unsteady   bool                  // connections break at times
	dataless   atomic.Bool           // no blob can be read or written
	readOnly   atomic.Bool           // the rows have only a read quorum
	suspects   sync.Map              // processes whose node sends no heartbeats
	uninformed atomic.Bool           // suspects is out of date

	mu  sync.Mutex
	rng *rand.Rand

	processes []*process     // all there ever were
	dead      sync.WaitGroup // those that were killed, while they end
}

const block = 4096

func newWorld(t testing.TB, seed uint64) *world {
	t.Logf("seed %d", seed)
	w := &world{
		t: t, store: memstore.New(machine.New()), journals: memstore.NewJournals(2, 2, 2), net: memstore.NewPeers(),
		rng: rand.New(rand.NewPCG(seed, 1)),
	}
	w.store.SetClock(func() time.Time { return time.Now().AddDate(30, 0, 0) }) // a bubble begins in 2000
	w.journals.SetFaults(func(uint32, string) memstore.JournalFault {
		return memstore.JournalFault{Delay: w.below(3 * time.Millisecond)}
	})
	return w
}

// below returns a random duration.
func (w *world) below(d time.Duration) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Duration(w.rng.Int64N(int64(d)))
}

func (w *world) intN(n int) int { return int(w.below(time.Duration(n))) }

func (w *world) create(spec machine.Spec) catalog.VolumeID {
	family := store.MakeNS(store.KindBlock, 5)
	b, err := machine.NewClient(w.store).CreateVolume(context.Background(), family, &machine.CreateVolume{Attributes: machine.Attributes{Spec: spec}})
	require.NoError(w.t, err)
	return catalog.VolumeID{Family: family, Branch: b}
}

// process is a host with its process.
type process struct {
	*memstore.Process
	*Host
	w       *world
	rowless atomic.Bool // it cannot reach the rows
	alone   atomic.Bool // nor the journal's holders
}

// start begins a process on a node; the one before it there is gone.
func (w *world) start(node string) *process {
	p := &process{Process: w.net.Start(node), w: w}
	running := func(ctx context.Context, _, _ []byte) error {
		if p.rowless.Load() {
			return store.Errorf(store.KindUnavailable, "reach the rows", "cut off")
		}
		return p.Running(ctx)
	}
	writable := func(ctx context.Context, key, cmd []byte) error {
		if w.readOnly.Load() {
			return &store.Error{Op: "change the rows", Kind: store.KindUnavailable, Reason: store.ReasonNoQuorum}
		}
		return running(ctx, key, cmd)
	}
	var err error
	p.Host, err = New(Config{
		Store:    &memstore.Faulty{Store: w.store, BeforeDo: writable, AfterDo: running, BeforeAsk: running, BeforeGet: w.beforeGet, BeforePut: w.beforePut},
		Journals: &journals{w.journals, p}, Peers: &haunted{p.Process, w}, CacheBytes: 16 << 20,
		Catalog: catalog.New(w.store), Registerer: w.registerer,
		Logger: slog.New(slog.NewTextHandler(w.t.Output(), nil)).With("process", p.Self()),
	})
	require.NoError(w.t, err)
	p.Host.mu.Lock() // the host's goroutines take it before they open a volume
	defer p.Host.mu.Unlock()
	p.Host.open = func(ctx context.Context, id catalog.VolumeID, force bool) (engine, error) {
		v, err := p.openVolume(ctx, id, force)
		return &paused{v, p}, err
	}
	w.processes = append(w.processes, p)
	return p
}

func (w *world) disks() error {
	if w.dataless.Load() {
		return store.Errorf(store.KindUnavailable, "reach blobs", "too few disks answer")
	}
	return nil
}

func (w *world) beforeGet(context.Context, store.Ref, int, int) error { return w.disks() }

func (w *world) beforePut(context.Context, store.Owner, []byte) error { return w.disks() }

// stop stops the processes that run, and waits until nothing is on its way any more.
func (w *world) stop() {
	for _, p := range w.processes {
		if p.Resume(); !p.ended() {
			require.NoError(w.t, p.Close())
		}
	}
	w.dead.Wait()
	time.Sleep(time.Minute)
}

// cutOff has the process answer calls, and reach neither rows nor journal.
func (p *process) cutOff(yes bool) {
	p.alone.Store(yes)
	p.rowless.Store(yes)
}

func (p *process) ended() bool { return p.Running(context.Background()) != nil }

// haunted has connections that break at times, with requests on them that go on at
// the other end, and sends what broke off once more, much later, as a network may
// that kept it in a buffer.
type haunted struct {
	*memstore.Process
	w *world
}

func (h *haunted) Silent(process string) bool {
	_, ok := h.w.suspects.Load(process)
	return ok
}

func (h *haunted) Current() bool { return !h.w.uninformed.Load() }

func (h *haunted) Call(ctx context.Context, to string, k store.Kind, head []byte, body ...[]byte) (*store.PeerMessage, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if h.w.unsteady && h.w.intN(50) == 0 {
		time.AfterFunc(h.w.below(5*time.Millisecond), cancel)
	}
	reply, err := h.Process.Call(ctx, to, k, head, body...)
	if store.Is(err, store.KindCanceled) || store.Is(err, store.KindTimeout) {
		late := bytes.Join(body, nil)
		time.AfterFunc(h.w.below(5*time.Second), func() {
			reply, _ := h.Process.Call(context.Background(), to, k, head, late)
			reply.Release()
		})
	}
	return reply, err
}

// kill ends the process as kill -9 does. What it would still do, fails.
func (p *process) kill() {
	p.Process.Kill()
	p.w.dead.Go(func() { _ = p.Host.Close() })
}

// paused is a volume whose reads wait while the process hangs.
type paused struct {
	engine
	p *process
}

func (v *paused) Read(ctx context.Context, p []byte, off int64, holes *nbd.Holes) error {
	if err := v.p.Running(ctx); err != nil {
		return err
	}
	return errors.Join(v.engine.Read(ctx, p, off, holes), v.p.Running(ctx))
}

// journals are those of the world, as a process reaches them.
type journals struct {
	store.Journals
	p *process
}

// running fails as soon as ctx ends if the process cannot reach the holders.
func (j *journals) running(ctx context.Context) error {
	if j.p.alone.Load() {
		<-ctx.Done()
	}
	return errors.Join(ctx.Err(), j.p.Running(ctx))
}

func (j *journals) Append(ctx context.Context, holder uint32, s store.Segment, epoch uint64, records []store.Record) error {
	if err := j.running(ctx); err != nil {
		return err
	}
	return errors.Join(j.Journals.Append(ctx, holder, s, epoch, records), j.p.Running(ctx))
}

func (j *journals) Sync(ctx context.Context, holder uint32) (uint64, error) {
	if err := j.running(ctx); err != nil {
		return 0, err
	}
	life, err := j.Journals.Sync(ctx, holder)
	return life, errors.Join(err, j.p.Running(ctx))
}

func (j *journals) AppendSync(ctx context.Context, id uint32, s store.Segment, epoch uint64, records []store.Record) (uint64, error) {
	if err := j.Append(ctx, id, s, epoch, records); err != nil {
		return 0, err
	}
	return j.Sync(ctx, id)
}

func (j *journals) Fence(ctx context.Context, holder uint32, l store.Log, epoch uint64) ([]store.HeldSegment, error) {
	if err := j.running(ctx); err != nil {
		return nil, err
	}
	return j.Journals.Fence(ctx, holder, l, epoch)
}

func (j *journals) Drop(ctx context.Context, holder uint32, l store.Log, last uint32) error {
	if err := j.p.Running(ctx); err != nil {
		return err
	}
	return j.Journals.Drop(ctx, holder, l, last)
}

// stamp writes a block with a number.
func stamp(ctx context.Context, d Device, b int64, n uint64) error {
	p := arena.Get(block)
	clear(p)
	binary.BigEndian.PutUint64(p, n)
	return d.Write(ctx, p, b*block, false)
}

func number(ctx context.Context, d Device, b int64) (uint64, error) {
	p := arena.Get(block)
	defer arena.Put(p)
	var holes nbd.Holes
	if err := errors.Join(d.Read(ctx, p, b*block, &holes), holes.Fill(p)); err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(p), nil
}

// patienceOfTests is more than anything takes that a test waits for.
const (
	patienceOfTests = time.Minute
	tick            = 5 * time.Millisecond
)
