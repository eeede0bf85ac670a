package volume

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

// openDirect opens a volume whose journal may name blobs from the first write on.
func (e *env) openDirect(b machine.Branch) *Volume {
	v := e.open(b)
	require.NoError(e.t, v.announce(ctx))
	return v
}

// bothWays runs a test with a plain volume and with an encrypted one.
func bothWays(t *testing.T, f func(t *testing.T, e *env)) {
	for name, secret := range map[string]bool{"plain": false, "encrypted": true} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T) {
				e := newEnv(t)
				e.secret = secret
				f(t, e)
			})
		})
	}
}

// What is written over before the flush is let go by it; the rest is not written again.
func TestDirectWrites(t *testing.T) {
	bothWays(t, func(t *testing.T, e *env) {
		var puts atomic.Int32
		e.store.SetFaults(func(call string) (before, after error) {
			if call == "put" {
				puts.Add(1)
			}
			return nil, nil
		})
		b := e.create(1)
		v := e.openDirect(b)
		const n = 4 * machine.PageSize
		off := int64(machine.ChunkSize - machine.PageSize) // over the border of two chunks
		for i := range byte(9) {
			require.NoError(t, write(v, off, fill(n, i+1), false))
		}
		want := fill(n, 9)
		require.Equal(t, want, e.read(v, off, n))
		require.EqualValues(t, 9, puts.Load())
		require.Greater(t, v.Stats().Lag, int64(9*n), "the next owner would read it")
		require.NoError(t, v.flushTo(ctx, v.log.Last()))
		require.EqualValues(t, 9, puts.Load())
		require.Len(t, e.mem.GC(), 8)
		require.Zero(t, e.mem.Stats().Fresh)
		require.Equal(t, want, e.read(v, off, n))

		// Parts of pages are laid over it, before it is flushed and after.
		for range 2 {
			require.NoError(t, write(v, off, want, false))
			copy(want[100:], fill(50, 77))
			require.NoError(t, write(v, off+100, want[100:150], false))
			require.NoError(t, v.Zero(ctx, off+2*machine.PageSize, machine.PageSize, nbd.ZeroMode{}))
			clear(want[2*machine.PageSize : 3*machine.PageSize])
			require.Equal(t, want, e.read(v, off, n))
			require.NoError(t, v.flushTo(ctx, v.log.Last()))
			require.Equal(t, want, e.read(v, off, n))
			want = fill(n, 11)
		}
		require.NoError(t, v.Close(ctx))
		require.NoError(t, e.mem.Audit())
	})
}

// The owner dies, the power fails everywhere, and nobody opens the volume for days: what
// was flushed to disks is there. Orphans of a volume that is in use go meanwhile.
func TestDirectWritesOutliveDays(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates several days")
	}
	bothWays(t, func(t *testing.T, e *env) {
		b := e.create(1)
		v := e.openDirect(b)
		const n = 4 * machine.PageSize
		require.NoError(t, write(v, 0, fill(n, 1), false))
		require.NoError(t, write(v, machine.PageSize, fill(n, 2), false))
		require.NoError(t, v.Flush(ctx))
		v.abandon()
		for _, h := range e.journals.Holders() {
			e.journals.PowerOff(h)
		}
		days := func() {
			time.Sleep(100 * time.Hour)
			_, err := e.mem.Collect()
			require.NoError(t, err)
		}
		days()
		for _, h := range e.journals.Holders() {
			e.journals.Start(h)
		}
		e.store.SetFaults(func(call string) (before, after error) {
			if call == "put" {
				return errTest, nil
			}
			return nil, nil
		})
		v = e.openDirect(b) // it cannot flush them either
		time.Sleep(time.Minute)
		v.abandon()
		days()
		away := time.AfterFunc(20*time.Second, func() { e.store.SetFaults(nil) })
		defer away.Stop()
		e.store.SetFaults(func(call string) (before, after error) {
			if call == "get" {
				return errTest, nil
			}
			return nil, nil
		})
		v = e.open(b)
		want := append(fill(machine.PageSize, 1), fill(n, 2)...)
		require.Equal(t, want, e.read(v, 0, len(want)))
		require.NoError(t, v.flushTo(within(time.Minute), v.log.Last()), "the blobs are too old to be referred to")
		require.Equal(t, want, e.read(v, 0, len(want)))

		orphans := e.mem.Stats().Fresh
		require.Equal(t, 2, orphans)
		for range 60 { // the volume is in use
			time.Sleep(time.Hour)
			require.NoError(t, write(v, 0, fill(n, 3), false))
		}
		_, err := e.mem.Collect()
		require.NoError(t, err)
		require.LessOrEqual(t, e.mem.Stats().Fresh, 1, "of the last write")
		require.NoError(t, v.Close(ctx))
		require.NoError(t, e.mem.Audit())
	})
}

// A part of a layer is flushed, and the owner dies. Nothing that the next one replays is
// let go before all of it is flushed.
func TestPartsOfAFlushNameNoDirectWrites(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		b := e.create(4)
		v := e.openDirect(b)
		const chunks = machine.MaxFlushChunks + 50
		want := fill(2*machine.PageSize, 1)
		for next := range byte(3) {
			require.NoError(t, write(v, 0, want, false))
			for c := range int64(chunks) {
				require.NoError(t, write(v, (2*c+1)*machine.ChunkSize, fill(512, next+1), false))
			}
			require.NoError(t, v.log.Wait(ctx, v.log.Last(), true))
			var commands atomic.Int32
			e.store.SetFaults(func(call string) (before, after error) {
				if call == "do" {
					if commands.Add(1) > 1 {
						return errTest, nil
					}
				}
				return nil, nil
			})
			require.Error(t, v.flushTo(within(time.Second), v.log.Last()))
			v.abandon()
			e.store.SetFaults(nil)
			require.GreaterOrEqual(t, e.mapped(b), uint64(machine.MaxFlushChunks-1), "a part is flushed")
			time.Sleep(time.Hour)
			_, err := e.mem.Collect()
			require.NoError(t, err)
			v = e.openDirect(b)
			require.Equal(t, want, e.read(v, 0, len(want)))
			want = fill(2*machine.PageSize, next+2)
		}
		require.NoError(t, v.flushTo(within(time.Minute), v.log.Last()))
		require.NoError(t, v.Close(ctx))
		require.NoError(t, e.mem.Audit())
	})
}

// What is written over and over takes the space of one blob a flush.
func TestHotPagesStayInTheJournal(t *testing.T) {
	directAgain = false
	defer func() { directAgain = true }()
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		v := e.openDirect(e.create(1))
		for range 3 {
			for i := range byte(9) {
				require.NoError(t, write(v, 0, fill(4*machine.PageSize, i+1), false))
			}
			require.NoError(t, v.flushTo(ctx, v.log.Last()))
		}
		require.LessOrEqual(t, len(e.mem.GC()), 6)
		require.NoError(t, v.Close(ctx))
	})
}

// Where no blob can be made, the journal gets the bytes.
func TestDirectWritesWithoutBlobs(t *testing.T) {
	bothWays(t, func(t *testing.T, e *env) {
		v := e.openDirect(e.create(1))
		full := store.Errorf(store.KindNoSpace, "test", "full")
		e.store.SetFaults(func(call string) (before, after error) {
			if call == "put" {
				return full, nil
			}
			return nil, nil
		})
		for i := range byte(3) {
			require.NoError(t, write(v, 0, fill(machine.PageSize, i+1), true))
		}
		require.Zero(t, e.mem.Stats().Fresh)
		e.store.SetFaults(nil)
		require.Equal(t, fill(machine.PageSize, 3), e.read(v, 0, machine.PageSize))
		require.NoError(t, v.Close(ctx))
	})
}

// A write that waited so long that its blob is older than the rows were told goes into the
// journal with its bytes.
func TestLateDirectWrites(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		v := e.openDirect(e.create(1))
		v.mu.Lock()
		v.direct.since += 1000
		v.mu.Unlock()
		require.NoError(t, write(v, 0, fill(machine.PageSize, 1), true))
		require.Equal(t, 1, e.mem.Stats().Fresh)
		require.NoError(t, v.flushTo(ctx, v.log.Last()))
		require.Equal(t, 1, e.mem.Stats().Fresh, "it is nobody's")
		require.Equal(t, fill(machine.PageSize, 1), e.read(v, 0, machine.PageSize))
		require.NoError(t, v.Close(ctx))
	})
}
