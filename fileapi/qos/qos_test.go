package qos

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

const kib, mib = 1 << 10, 1 << 20

// world is a filesystem, and the limits of some nodes that serve it.
type world struct {
	t     *testing.T
	mem   *memstore.Store
	files *catalog.Catalog
	fs    *catalog.Filesystem
	nodes []*Limits
	users sync.WaitGroup
}

// run runs f in simulated time, with a filesystem of a throughput.
func run(t *testing.T, nodes int, mode string, rate float64, f func(context.Context, *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, mem: memstore.New(fsm.New())}
		log := slog.New(slog.DiscardHandler)
		w.files = catalog.New(w.mem, log)
		limit, err := catalog.Throughput{}.With(mode, rate)
		require.NoError(t, err)
		w.fs, _, err = w.files.Create(t.Context(), "fs", "alice", &catalog.Settings{Throughput: limit})
		require.NoError(t, err)
		for range nodes {
			l := New(w.mem, log)
			defer l.Close()
			w.nodes = append(w.nodes, l)
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer w.users.Wait()
		defer cancel()
		f(ctx, w)
	})
}

// enter waits for the turn of a call at a node.
func (w *world) enter(ctx context.Context, node *Limits, n uint64, small bool) error {
	t := node.Enter(ctx, w.fs.NS, w.fs.Name, n, small)
	if t == nil {
		return ctx.Err()
	}
	select {
	case err := <-t.Come():
		return err
	case <-ctx.Done():
		t.Leave()
		return ctx.Err()
	}
}

// use has mounts move as much as they get, of each node, and counts it.
func (w *world) use(ctx context.Context, n uint64, small bool) *atomic.Uint64 {
	var moved atomic.Uint64
	for _, node := range w.nodes {
		for range 4 {
			w.users.Go(func() {
				for w.enter(ctx, node, n, small) == nil {
					moved.Add(n)
					time.Sleep(time.Millisecond)
				}
			})
		}
	}
	return &moved
}

func TestNodesShareTheRate(t *testing.T) {
	run(t, 3, catalog.Provisioned, 16, func(ctx context.Context, w *world) {
		moved := w.use(ctx, 256*kib, false)
		time.Sleep(5 * time.Second)
		first := moved.Load()
		time.Sleep(10 * time.Second)
		require.InEpsilon(t, 160*mib, moved.Load()-first, 0.05)
	})
}

func TestElasticIsFree(t *testing.T) {
	run(t, 1, catalog.Elastic, 0, func(ctx context.Context, w *world) {
		rows, began := w.mem.Stats().Rows, time.Now()
		for range 1000 {
			require.Nil(t, w.nodes[0].Enter(ctx, w.fs.NS, w.fs.Name, store.MaxBlob, false))
		}
		require.Zero(t, time.Since(began))
		require.Equal(t, rows, w.mem.Stats().Rows)
	})
}

// Mounts that write large files leave room for small ones, at every node.
func TestSmallCallsAreNotStarved(t *testing.T) {
	run(t, 3, catalog.Provisioned, 1, func(ctx context.Context, w *world) {
		w.use(ctx, store.MaxBlob, false)
		time.Sleep(time.Minute)
		for range 100 {
			for _, node := range w.nodes {
				began := time.Now()
				require.NoError(t, w.enter(ctx, node, 4*kib, true))
				require.Less(t, time.Since(began), time.Second)
				time.Sleep(50 * time.Millisecond)
			}
		}
	})
}

// Calls of a size are let through in the order in which they came; who leaves is passed over.
func TestOrder(t *testing.T) {
	run(t, 1, catalog.Provisioned, 1, func(ctx context.Context, w *world) {
		var turns []*Turn
		for range 5 {
			turns = append(turns, w.nodes[0].Enter(ctx, w.fs.NS, w.fs.Name, 4*mib, false))
		}
		require.Nil(t, turns[0], "the first begins at once")
		turns[2].Leave()
		began := time.Now()
		for i, after := range map[int]time.Duration{1: 4 * time.Second, 3: 8 * time.Second, 4: 12 * time.Second} {
			w.users.Go(func() {
				if err := <-turns[i].Come(); err != nil {
					t.Error(err)
				}
				if d := time.Since(began) - after; d.Abs() > 500*time.Millisecond {
					t.Errorf("call %d came after %v", i, time.Since(began))
				}
			})
		}
		w.users.Wait()
		require.Empty(t, turns[2].Come())
	})
}

// Whoever waits profits at once when the limit is lifted.
func TestChangesHoldAtOnce(t *testing.T) {
	run(t, 1, catalog.Provisioned, 1, func(ctx context.Context, w *world) {
		w.use(ctx, store.MaxBlob, false)
		time.Sleep(time.Second)
		waits := w.nodes[0].Enter(ctx, w.fs.NS, w.fs.Name, store.MaxBlob, false)
		require.NotNil(t, waits)
		fs := *w.fs
		require.NoError(t, w.files.SetThroughput(ctx, &fs, catalog.Elastic, 0, false))
		began := time.Now()
		require.NoError(t, <-waits.Come())
		require.LessOrEqual(t, time.Since(began), every)
	})
}

// A node that stops, or whose metadata cannot be reached, sends those who wait to another one.
func TestWaitingEndsWithTheNode(t *testing.T) {
	run(t, 1, catalog.Provisioned, 1, func(ctx context.Context, w *world) {
		require.Nil(t, w.nodes[0].Enter(ctx, w.fs.NS, w.fs.Name, store.MaxBlob, false))
		waits := w.nodes[0].Enter(ctx, w.fs.NS, w.fs.Name, 1, false)
		w.nodes[0].Close()
		require.True(t, store.Is(<-waits.Come(), store.KindUnavailable))
		require.Nil(t, w.nodes[0].Enter(ctx, w.fs.NS, w.fs.Name, 1, false))
	})
}

// What is moved is counted to the byte, though nobody had to wait, and then there is rest.
func TestAllIsCounted(t *testing.T) {
	run(t, 2, catalog.Bursting, 0, func(ctx context.Context, w *world) {
		for i := range 100 {
			require.NoError(t, w.enter(ctx, w.nodes[i%2], 10*kib, i%3 == 0))
			time.Sleep(30 * time.Millisecond)
		}
		time.Sleep(2 * every)
		synctest.Wait()
		l, err := w.files.Load(ctx, w.fs)
		require.NoError(t, err)
		require.EqualValues(t, 100*10*kib, l.Spent)
		require.False(t, w.nodes[0].by[w.fs.NS].running)
	})
}
