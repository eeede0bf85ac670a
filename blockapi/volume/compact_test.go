package volume

import (
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

// Chunks that were written in pieces are copied into one, and blobs of which little is
// left go. Neither the volume nor a snapshot reads otherwise.
func TestCompact(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		b := e.create(1)
		v := e.open(b)
		want := make([]byte, 2*machine.ChunkSize)
		put := func(page int, b byte) {
			at := page * machine.PageSize
			copy(want[at:], fill(machine.PageSize, b))
			require.NoError(t, write(v, int64(at), want[at:at+machine.PageSize], false))
		}
		rng := rand.New(rand.NewPCG(1, 2))
		for round := range 40 {
			for range 40 {
				put(rng.IntN(2*machine.ChunkPages), byte(round+1))
			}
			require.NoError(t, v.flushTo(ctx, v.log.Last()))
		}
		id, err := v.Snapshot(ctx, &machine.CreateSnapshot{})
		require.NoError(t, err)
		old := append([]byte(nil), want...)
		for range 100 {
			put(rng.IntN(2*machine.ChunkPages), 100)
		}
		require.NoError(t, v.flushTo(ctx, v.log.Last()))
		blobs := e.mem.Stats().Referenced

		require.NoError(t, v.compact(ctx), "it was written to a moment ago")
		require.NoError(t, v.compact(ctx))
		p, err := e.rows.Fragmented(ctx, e.ns, b, 0)
		require.NoError(t, err)
		require.Empty(t, p.Chunks)
		require.Less(t, e.mem.Stats().Referenced, blobs/2)
		require.NoError(t, e.mem.Audit())

		require.Equal(t, want, e.read(v, 0, len(want)))
		s, err := OpenAt(ctx, e.config(), e.ns, machine.Target{Snapshot: id})
		require.NoError(t, err)
		require.Equal(t, old, e.read(s, 0, len(old)))
		s.Close()
		require.NoError(t, v.Close(ctx))
	})
}

// Copying takes a quarter of the time at most, however slow the disks are.
func TestCompactionLeavesRoom(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		v := e.open(e.create(1))
		const chunks = 3
		require.NoError(t, write(v, 0, fill(chunks*machine.ChunkSize, 1), false))
		require.NoError(t, v.flushTo(ctx, v.log.Last()))
		for page := 0; page < chunks*machine.ChunkPages; page += 2 {
			require.NoError(t, write(v, int64(page)*machine.PageSize, fill(machine.PageSize, 2), false))
		}
		require.NoError(t, v.flushTo(ctx, v.log.Last()))
		require.NoError(t, v.compact(ctx), "it was written to a moment ago")
		var busy atomic.Int64
		var puts atomic.Int32
		e.store.SetFaults(func(call string) (before, after error) {
			if call == "put" {
				puts.Add(1)
				time.Sleep(time.Second)
				busy.Add(int64(time.Second))
			}
			return nil, nil
		})
		began := time.Now()
		require.NoError(t, v.compact(ctx))
		e.store.SetFaults(nil)
		require.NotZero(t, puts.Load())
		require.GreaterOrEqual(t, time.Since(began), 4*time.Duration(busy.Load()))
		require.NoError(t, v.Close(ctx))
	})
}

// Pages that another volume of the family moved are found again.
func TestPagesThatMoved(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		v := e.open(e.create(1))
		t.Cleanup(v.abandon)
		for round, pages := range []int{machine.ChunkPages, machine.ChunkPages - 1} {
			require.NoError(t, write(v, 0, fill(pages*machine.PageSize, byte(round+1)), false))
			require.NoError(t, v.flushTo(ctx, v.log.Last()))
		}
		b, err := v.Clone(ctx, &machine.CreateVolume{})
		require.NoError(t, err)
		c := e.open(b)
		_ = e.read(c, 0, 512) // c knows the row now
		require.NoError(t, v.compact(ctx))
		time.Sleep(time.Hour)
		gone, err := e.mem.Collect()
		require.NoError(t, err)
		require.Equal(t, 1, gone)
		for _, s := range e.cache.pages { // but not the rows: c's names the blob that is gone
			s.clear()
		}
		require.Equal(t, fill(512, 1), e.read(c, machine.ChunkSize-512, 512))
		require.NoError(t, c.Close(ctx))
		require.NoError(t, v.Close(ctx))
	})
}
