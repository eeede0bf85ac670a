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

func (e *env) mapped(b machine.Branch) uint64 {
	t, err := e.rows.Volume(ctx, e.ns, b)
	require.NoError(e.t, err)
	return t.Volume.Mapped
}

// Two writers of 512 bytes each in one page lose nothing, whatever is flushed between.
func TestPartsOfAPage(t *testing.T) {
	e := newEnv(t)
	v := e.open(e.create(1))
	require.NoError(t, write(v, 0, fill(machine.PageSize, 1), false))
	require.NoError(t, v.flushTo(ctx, v.log.Last()))
	want := fill(machine.PageSize, 1)
	for i := 0; i < machine.PageSize; i += 512 {
		copy(want[i:], fill(512, byte(i/512+2)))
		require.NoError(t, write(v, int64(i), want[i:i+512], false))
		if i%2048 == 0 {
			require.NoError(t, v.flushTo(ctx, v.log.Last()))
		}
		require.Equal(t, want, e.read(v, 0, machine.PageSize))
	}
	require.NoError(t, v.Close(ctx))
}

// Pages of zeroes take no space, whether they were written, zeroed or trimmed, and all
// of a large volume is trimmed by few commands.
func TestZeroesAreHoles(t *testing.T) {
	e := newEnv(t)
	b := e.create(4)
	v := e.open(b)
	for c := range int64(400) {
		require.NoError(t, write(v, c*2*machine.ChunkSize, fill(machine.PageSize, 1), false))
	}
	require.NoError(t, v.flushTo(ctx, v.log.Last()))
	require.EqualValues(t, 400, e.mapped(b))
	require.NoError(t, write(v, 0, make([]byte, machine.PageSize), false))
	require.NoError(t, write(v, machine.PageSize, make([]byte, 5*machine.PageSize), false))
	require.NoError(t, v.flushTo(ctx, v.log.Last()))
	require.EqualValues(t, 399, e.mapped(b))

	var commands atomic.Int32
	e.store.SetFaults(func(call string) (before, after error) {
		if call == "do" {
			commands.Add(1)
		}
		return nil, nil
	})
	require.NoError(t, v.Trim(ctx, 1, v.Size()-1, false)) // the first page is not whole
	require.NoError(t, v.Zero(ctx, 0, machine.PageSize, nbd.ZeroMode{}))
	require.NoError(t, v.flushTo(ctx, v.log.Last()))
	require.Zero(t, e.mapped(b))
	require.LessOrEqual(t, int(commands.Load()), 10)
	e.store.SetFaults(nil)
	require.NoError(t, v.Close(ctx))
}

// A flush that took effect although it failed is not made again.
func TestFlushWhoseReplyIsLost(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		v := e.open(e.create(1))
		time.Sleep(time.Second) // the segments are registered
		var lost atomic.Bool
		e.store.SetFaults(func(call string) (before, after error) {
			if call == "do" && lost.CompareAndSwap(false, true) {
				after = store.Errorf(store.KindTimeout, "test", "no reply")
			}
			return nil, after
		})
		for i := range byte(2) {
			require.NoError(t, write(v, 100, fill(512, i+1), false))
			require.NoError(t, v.flushTo(within(time.Minute), v.log.Last()))
			require.Equal(t, fill(512, i+1), e.read(v, 100, 512))
		}
		require.True(t, lost.Load())
		require.NoError(t, v.Close(ctx))
	})
}

// What is written over before it is flushed costs nothing, and it is flushed when nobody
// writes any more.
func TestFlushWaitsForQuiet(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		v := e.open(e.create(1))
		for range 10 {
			time.Sleep(time.Second)
			require.NoError(t, write(v, 0, fill(machine.PageSize, 1), false))
			require.Zero(t, v.Stats().Flushes)
		}
		time.Sleep(idleAfter + time.Second)
		require.EqualValues(t, 1, v.Stats().Flushes)
		require.Zero(t, v.Stats().Lag)
		require.Zero(t, v.Stats().Dirty)
		for range 40 {
			time.Sleep(time.Second)
			require.NoError(t, write(v, 0, fill(machine.PageSize, 1), false))
		}
		require.EqualValues(t, 2, v.Stats().Flushes, "what is old is flushed in any case")
		require.NoError(t, v.Close(ctx))
	})
}

// Who writes to one place all the time takes no memory, but the journal must not grow for
// that.
func TestJournalIsBounded(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t, 1)
		v := e.open(e.create(1))
		data := fill(1<<20, 1)
		for range 3 * flushLag >> 20 {
			require.NoError(t, write(v, 0, data, false))
			require.Less(t, v.Stats().Lag, int64(2*flushLag))
			time.Sleep(time.Millisecond)
		}
		require.Positive(t, v.Stats().Flushes)
		require.NoError(t, v.Close(ctx))
	})
}

// Writers come to the pace of the flush before they have to stop, and get no error.
func TestWritersAreSlowedDown(t *testing.T) {
	bubble(t, func(t *testing.T) {
		m := newMemory(1000, nil, nil)
		m.flushed(125, 125*time.Second)
		take := func(n int64) time.Duration {
			began := time.Now()
			m.add(n)
			require.NoError(t, m.wait(ctx, n))
			return time.Since(began)
		}
		require.Zero(t, take(500))
		require.Equal(t, 50*time.Second, take(250).Round(time.Second)/5, "at three quarters, as fast as the flush")
		time.AfterFunc(time.Hour, func() { m.give(400) })
		require.Equal(t, time.Hour, take(260).Round(time.Second), "there is no room")
	})
}

// What slowed a flush down is no reason to hold writers up when it is over, and the few
// milliseconds of a small flush are none to take it for a slow one.
func TestWritersWaitNoLongerThanTheFlush(t *testing.T) {
	bubble(t, func(t *testing.T) {
		m := newMemory(maxDirty, nil, nil)
		took := func(n int64) time.Duration {
			began := time.Now()
			m.add(n)
			require.NoError(t, m.wait(ctx, n))
			return time.Since(began)
		}
		m.flushed(4<<10, 50*time.Millisecond)
		require.Less(t, took(maxDirty*3/4), time.Second)

		m.flushed(flushBytes, time.Hour)
		time.AfterFunc(time.Minute, func() { m.give(maxDirty / 2) })
		require.Equal(t, time.Minute, took(1<<20))
		m.flushed(maxDirty/2, time.Second)
		require.Less(t, took(maxDirty/2), 5*time.Second)
	})
}

// Who waits for a flush that will never come, because there is a new owner, is told so,
// and has his bytes back.
func TestNobodyWaitsForALostVolume(t *testing.T) {
	for what, full := range map[string]func(v *Volume) *memory{
		"volume":  func(v *Volume) *memory { return v.memory },
		"journal": func(v *Volume) *memory { return v.lag },
		"process": func(v *Volume) *memory { return newMemory(v.cache.dirty.limit, v.cache.dirty, nil) }, // of another volume
	} {
		bubble(t, func(t *testing.T) {
			e := newEnv(t)
			b := e.create(1)
			v := e.open(b)
			m := full(v)
			m.add(m.limit + 1)
			defer m.give(m.limit + 1)
			answer := make(chan error, 1)
			go func() { answer <- write(v, 0, fill(512, 1), false) }()
			time.Sleep(time.Minute)
			require.Empty(t, answer, what)
			w := e.open(b)
			defer w.abandon()
			time.Sleep(v.cfg.Lease)
			var u *Unwritten
			select {
			case err := <-answer:
				require.ErrorAs(t, err, &u, what)
				require.Equal(t, fill(512, 1), u.Bytes)
			default:
				require.Fail(t, "the write hangs", what)
			}
			v.abandon()
		})
	}
}
