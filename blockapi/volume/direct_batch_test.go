package volume

import (
	"bytes"
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/arena"
)

const putTime = 10 * time.Millisecond

// slowPuts lets each put take putTime, and counts them.
func (e *env) slowPuts() *atomic.Int32 {
	puts := new(atomic.Int32)
	e.store.SetFaults(func(call string) (before, after error) {
		if call == "put" {
			puts.Add(1)
			time.Sleep(putTime)
		}
		return nil, nil
	})
	return puts
}

// streamed returns write number i of a stream. Some lie across the border of two chunks.
func streamed(i int) (off int64, data []byte) {
	return int64(2*i+1) * machine.PageSize, append(fill(machine.PageSize, byte(i%250+1)), fill(machine.PageSize, byte(i%7+1))...)
}

// stream makes n writes with a queue of the given depth.
func (e *env) stream(v *Volume, depth, n int) {
	var next atomic.Int32
	var clients sync.WaitGroup
	for range depth {
		clients.Go(func() {
			for i := int(next.Add(1)); i <= n; i = int(next.Add(1)) {
				off, data := streamed(i)
				assert.NoError(e.t, write(v, off, data, true))
			}
		})
	}
	clients.Wait()
}

func (e *env) requireStream(v *Volume, n int) {
	for i := 1; i <= n; i++ {
		off, data := streamed(i)
		require.True(e.t, bytes.Equal(data, e.read(v, off, len(data))), "write %d", i)
	}
}

// The owner dies with several layers unflushed. The next one must end none between two records of a blob.
func TestConcurrentWritesShareBlobs(t *testing.T) {
	const writes = 300
	for _, depth := range []int{10, 100} {
		bothWays(t, func(t *testing.T, e *env) {
			b := e.create(4)
			v := e.openDirect(b)
			_, err := v.pin(ctx)
			require.NoError(t, err)
			puts := e.slowPuts()
			e.stream(v, depth, writes)
			made := puts.Load()
			require.Less(t, made, int32(writes/2))
			e.requireStream(v, writes)
			v.abandon()
			require.NoError(t, CheckJournal(ctx, e.config(), e.ns, b, e.journals.Holders()))

			v = e.open(b)
			e.requireStream(v, writes)
			require.NoError(t, v.flushTo(within(time.Minute), v.log.Last()))
			e.requireStream(v, writes)
			require.Equal(t, made, puts.Load(), "the flush writes nothing again")
			require.Zero(t, e.mem.Stats().Fresh)
			require.NoError(t, v.Close(ctx))
			require.NoError(t, e.mem.Audit())
		})
	}
}

func TestSnapshotsSplitNoSharedBlob(t *testing.T) {
	bothWays(t, func(t *testing.T, e *env) {
		v := e.openDirect(e.create(4))
		e.slowPuts()
		var client sync.WaitGroup
		client.Go(func() { e.stream(v, 10, 300) })
		for range 10 {
			time.Sleep(putTime)
			_, err := v.Snapshot(ctx, &machine.CreateSnapshot{})
			require.NoError(t, err)
		}
		client.Wait()
		require.NoError(t, v.flushTo(within(time.Minute), v.log.Last()))
		e.requireStream(v, 300)
		require.NoError(t, v.Close(ctx))
		require.NoError(t, e.mem.Audit())
	})
}

func TestWritesThatShareNoBlobDoNotWait(t *testing.T) {
	const depth = 2
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		v := e.openDirect(e.create(1))
		puts := e.slowPuts()
		began := time.Now()
		e.stream(v, depth, 5*depth)
		require.EqualValues(t, 5*depth, puts.Load())
		require.Less(t, time.Since(began), 6*putTime)
		require.NoError(t, v.Close(ctx))
	})
}

func TestScatteredWritesShareNoBlob(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		v := e.openDirect(e.create(1))
		puts := e.slowPuts()
		began := time.Now()
		var clients sync.WaitGroup
		for client := range int64(8) {
			clients.Go(func() {
				for i := range int64(5) {
					assert.NoError(t, write(v, (5*client+i+1)<<24, fill(machine.PageSize, 1), false))
				}
			})
		}
		clients.Wait()
		require.EqualValues(t, 40, puts.Load())
		require.Less(t, time.Since(began), 6*putTime)
		require.NoError(t, v.Close(ctx))
	})
}

// A write whose client has gone must not land on what the client wrote after it reconnected.
func TestCanceledDirectWriteIsDropped(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		v := e.openDirect(e.create(1))
		e.slowPuts()
		connection, hangUp := context.WithCancel(ctx)
		stale := make(chan error)
		go func() {
			stale <- v.Write(connection, append(arena.Get(machine.PageSize)[:0], fill(machine.PageSize, 1)...), 0, false)
		}()
		time.Sleep(putTime / 2)
		hangUp()
		require.NoError(t, write(v, 0, fill(512, 2), false))
		require.ErrorIs(t, <-stale, context.Canceled)
		require.Equal(t, fill(512, 2), e.read(v, 0, 512))
		require.NoError(t, v.Close(ctx))
		require.Zero(t, e.cache.dirty.used.Load())
	})
}
