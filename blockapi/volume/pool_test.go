package volume

import (
	"context"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// let takes n bytes if there is room for them now.
func (p *pool) let(m *memory, n int64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting.Add(1)
	p.queue = append(p.queue, &turn{m, n, make(chan struct{})})
	p.admitLocked()
	defer func() { p.queue = nil; p.waiting.Store(0) }()
	return len(p.queue) == 0
}

// TestStuckVolumesLeaveRoom has volumes that cannot flush, and write as long as they are
// let, and others that can. The memory is never exceeded, and whoever writes when, some of
// it stays free, so that who flushes goes on.
func TestStuckVolumesLeaveRoom(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const most = 64 // bytes a write
		p := newPool(rapid.Int64Range(5_000, 50_000).Draw(t, "shared"))
		volumes := make([]*memory, rapid.IntRange(2, 12).Draw(t, "volumes"))
		for i := range volumes {
			volumes[i] = newMemory(math.MaxInt64, p, nil)
		}
		stuck := rapid.IntRange(1, len(volumes)-1).Draw(t, "stuck")
		for range rapid.IntRange(0, 50).Draw(t, "steps") {
			i, n := rapid.IntRange(0, len(volumes)-1).Draw(t, "volume"), rapid.Int64Range(1, most).Draw(t, "bytes")
			for range rapid.IntRange(1, 1000).Draw(t, "writes") {
				if !p.let(volumes[i], n) {
					break
				}
			}
			require.LessOrEqual(t, p.used.Load(), p.limit)
			if i >= stuck && rapid.Bool().Draw(t, "flush") {
				volumes[i].give(volumes[i].used.Load())
			}
		}
		for _, m := range volumes[:stuck] {
			for p.let(m, most) {
			}
		}
		for _, m := range volumes[stuck:] {
			m.give(m.used.Load())
		}
		free := p.limit - p.used.Load()
		require.GreaterOrEqual(t, float64(free), float64(p.reserve)*math.Pow(0.8, float64(stuck))-4*most)
		for _, m := range volumes[stuck:] {
			require.Equal(t, free >= most, p.let(m, most))
			m.give(m.used.Load())
		}
	})
}

// TestWritesKeepTheirTurn: small writes do not keep a large one of their volume waiting, and
// those of another volume pass.
func TestWritesKeepTheirTurn(t *testing.T) {
	bubble(t, func(t *testing.T) {
		p := newPool(1000)
		full, one, other := newMemory(1000, p, nil), newMemory(1000, p, nil), newMemory(1000, p, nil)
		full.add(p.limit - 50)
		large, small := make(chan error, 1), make(chan error, 1)
		go func() { large <- p.take(ctx, one, 60) }()
		time.Sleep(time.Second)
		go func() { small <- p.take(ctx, one, 1) }()
		time.Sleep(time.Second)
		require.Empty(t, large)
		require.Empty(t, small)
		require.NoError(t, p.take(within(time.Second), other, 40))
		full.give(full.used.Load())
		require.NoError(t, <-large)
		require.NoError(t, <-small)
		require.EqualValues(t, 101, p.used.Load())
		require.Zero(t, p.waiting.Load())
	})
}

// TestStuckVolumeHoldsUpNoOther has a volume that cannot flush and is written to all the
// time, beside one that can.
func TestStuckVolumeHoldsUpNoOther(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t, 1)
		e.cache.dirty = newPool(8 << 20)
		cut := &faulty{Store: e.mem}
		cfg := e.config()
		cfg.Store = cut
		stuck, err := Open(ctx, cfg, e.ns, e.create(1), true)
		require.NoError(t, err)
		well := e.open(e.create(1))
		time.Sleep(time.Second)
		cut.SetFaults(func(string) (before, after error) { return store.Errorf(store.KindUnavailable, "test", "cut off"), nil })
		const piece = 8 * machine.PageSize
		put := func(v *Volume, at int64) error {
			p := arena.Get(piece)
			copy(p, fill(piece, 1))
			return v.Write(within(time.Minute), p, at, false)
		}
		for at := int64(0); err == nil; at += piece {
			err = put(stuck, at)
		}
		require.ErrorIs(t, err, context.DeadlineExceeded, "it is full")
		waits := make(chan error, 1)
		go func() { waits <- write(stuck, 0, fill(piece, 2), false) }()
		for i := range int64(1000) {
			require.NoError(t, put(well, i%100*piece))
		}
		require.Empty(t, waits)
		cut.SetFaults(nil)
		require.NoError(t, <-waits)
		require.NoError(t, stuck.Close(ctx))
		require.NoError(t, well.Close(ctx))
	})
}
