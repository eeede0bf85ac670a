package wal

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// While an Append is on its way, the records of all other writers gather for the next.
func TestWritesShareAppends(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		var mu sync.Mutex
		calls := 0
		e.journals.SetFaults(func(_ uint32, call string) memstore.JournalFault {
			mu.Lock()
			defer mu.Unlock()
			calls++
			return memstore.JournalFault{Delay: time.Millisecond}
		})
		var tasks sync.WaitGroup
		for range 100 {
			lsn := e.append(l, 1, 10)
			tasks.Go(func() { require.NoError(t, l.Wait(ctx, lsn, false)) })
		}
		began := time.Now()
		tasks.Wait()
		require.LessOrEqual(t, time.Since(began), 2*time.Millisecond)
		mu.Lock()
		defer mu.Unlock()
		require.LessOrEqual(t, calls, 3*2, "two for each holder")
	}, 1, 1, 1)
}

// silent returns a fault that loses such calls to all holders but one.
func silent(but uint32, calls ...string) func(uint32, string) memstore.JournalFault {
	return func(h uint32, call string) memstore.JournalFault {
		return memstore.JournalFault{DropRequest: h != but && slices.Contains(calls, call)}
	}
}

// A record that one of three holders has is not acknowledged.
func TestAcknowledgedIsOnTwoHolders(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		e.journals.SetFaults(silent(1, "append", "sync"))
		lsn := e.append(l, 2, 10)
		require.ErrorIs(t, l.Wait(within(time.Minute), lsn, false), context.DeadlineExceeded)
		require.ErrorIs(t, l.Wait(within(time.Minute), lsn, true), context.DeadlineExceeded)
		e.journals.SetFaults(nil)
		require.NoError(t, l.Wait(within(time.Minute), lsn, true))
	}, 1, 1, 1)
}

// The rows hear of a segment's end when its records are on disks: a recovery relies on
// finding them.
func TestSealedIsOnDisks(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		first := func() machine.Segment {
			v, err := e.client.Volume(ctx, e.ns, e.branch)
			require.NoError(t, err)
			return v.Segments[0]
		}
		e.journals.SetFaults(silent(0, "sync"))
		e.journals.Kill(first().Holders[2]) // the log goes on in the next segment
		e.write(l, 2, 10)
		time.Sleep(4 * time.Second)
		require.False(t, first().Sealed)
		e.journals.SetFaults(nil)
		time.Sleep(10 * time.Second)
		require.True(t, first().Sealed)
	}, 2, 2, 2)
}

// A holder that hangs costs no write any time, and soon the log is on three others.
func TestSlowHolderIsLeftBehind(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		slow := l.Holders()[0]
		e.journals.SetFaults(func(h uint32, _ string) (f memstore.JournalFault) {
			f.DropRequest = h == slow
			return f
		})
		for range 30 {
			require.Zero(t, e.write(l, 2, 10))
			time.Sleep(100 * time.Millisecond)
		}
		require.Len(t, l.Holders(), 3)
		require.NotContains(t, l.Holders(), slow)
	}, 2, 2, 2)
}

// With three disks in all, a log goes on with two, and has three again when it can.
func TestLogGoesBackToThreeHolders(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		e.journals.Kill(2)
		for range 30 {
			require.Less(t, e.write(l, 2, 10), time.Millisecond)
			time.Sleep(100 * time.Millisecond)
		}
		require.Equal(t, []uint32{1, 3}, slices.Sorted(slices.Values(l.Holders())))
		e.journals.Start(2)
		for range 120 {
			require.Less(t, e.write(l, 2, 10), time.Millisecond)
			time.Sleep(100 * time.Millisecond)
		}
		require.Len(t, l.Holders(), 3)
	}, 1, 1, 1)
}

// Without the rows, a log goes on over its segments.
func TestSegmentsAreAhead(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		var away error = store.Errorf(store.KindUnavailable, "test", "no leader")
		e.before.Store(&away)
		for range segmentSize>>20 + 2 {
			require.Zero(t, e.write(l, 2, 1<<20))
		}
		l.mu.Lock()
		segments, spares := len(l.mu.segments), len(l.mu.spares)
		l.mu.Unlock()
		require.Equal(t, 2, segments)
		require.Equal(t, ahead-1, spares)
		e.before.Store(nil)
		_, got := e.open()
		require.Len(t, got, segmentSize>>20+3)
	}, 1)
}

// Segments whose Register lost its reply are found and used.
func TestRegisteredTwice(t *testing.T) {
	run(t, func(e *env) {
		e.lose.Store(2)
		l, _ := e.open()
		lsn := e.append(l, 1, 10)
		require.NoError(t, l.Wait(ctx, lsn, true))
		_, err := e.client.Flush(ctx, e.ns, &machine.Flush{Branch: e.branch, Epoch: l.cfg.Epoch, Upto: lsn})
		require.NoError(t, err)
		l.Flushed(lsn)
		stop(l)
		require.NoError(t, l.GiveUp(ctx))
		v, err := e.client.Volume(ctx, e.ns, e.branch)
		require.NoError(t, err)
		require.Empty(t, v.Segments)
	}, 1, 1, 1)
}

// Records that are flushed go from memory, although a holder that cannot be replaced lacks
// them. When it is back, there are two again.
func TestFlushedRecordsAreLetGo(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		e.journals.SetFaults(silent(1, "append", "sync"))
		for range 4 * maxBehind >> 20 {
			lsn := e.append(l, 2, 1<<20)
			time.AfterFunc(someTime, func() { l.Flushed(lsn) })
			require.NoError(t, l.Wait(ctx, lsn, false))
		}
		l.mu.Lock()
		kept := len(l.mu.queue.list) - l.mu.queue.head
		l.mu.Unlock()
		require.LessOrEqual(t, kept, 2*maxBehind>>20)
		e.journals.SetFaults(nil)
		require.NoError(t, l.Wait(within(time.Minute), e.append(l, 3, 10), true))
	}, 1, 1)
}

// A log that ends while segments are registered leaves none of them either.
func TestGivenUpWhileRegistering(t *testing.T) {
	run(t, func(e *env) {
		e.lose.Store(1)
		l, _ := e.open()
		synctest.Wait()
		require.Empty(t, l.mu.spares, "the reply is lost")
		stop(l)
		require.NoError(t, l.GiveUp(ctx))
		v, err := e.client.Volume(ctx, e.ns, e.branch)
		require.NoError(t, err)
		require.Empty(t, v.Segments)
	}, 1, 1, 1)
}

// Two holders lose their power unnoticed. What was not synced is there once, and a
// Sync that they answer does not change that.
func TestSyncBehindALossOfPower(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		e.journals.PowerCycle(1)
		e.journals.PowerCycle(2)
		require.ErrorIs(t, l.Wait(within(time.Minute), l.Last(), true), context.DeadlineExceeded)
		<-e.urged
		l.Flushed(l.Last())
		require.NoError(t, l.Wait(ctx, l.Last(), true))
		require.NoError(t, l.Wait(ctx, e.append(l, 2, 10), true), "it goes on in another segment")
	}, 1, 1, 1)
}

// lateSyncs calls before as a Sync is sent.
type lateSyncs struct {
	store.Journals
	before func(holder uint32)
}

func (j *lateSyncs) Sync(ctx context.Context, holder uint32) (uint64, error) {
	j.before(holder)
	return j.Journals.Sync(ctx, holder)
}

// While a Sync waits to be sent, a record is written, and two holders lose it with their
// power. That Sync was not for it; the next one must not say that it is on disks.
func TestSyncThatWaited(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		require.NoError(t, l.Wait(ctx, l.Last(), true))
		synctest.Wait()
		late := map[uint32]chan bool{1: make(chan bool, 1), 2: make(chan bool, 1)}
		l.cfg.Journals = &lateSyncs{e.journals, func(h uint32) {
			if c := late[h]; c != nil {
				<-c
			}
		}}
		l.mu.Lock()
		for h := range late {
			l.startSyncLocked(l.mu.holders[h])
		}
		l.mu.Unlock()
		synctest.Wait()
		e.write(l, 2, 10)
		for h, c := range late {
			e.journals.PowerCycle(h)
			close(c)
		}
		synctest.Wait()
		require.ErrorIs(t, l.Wait(within(time.Minute), l.Last(), true), context.DeadlineExceeded)
	}, 1, 1, 1)
}

// A newer owner ends the log of an older one, whoever of the two is faster.
func TestOldOwnerIsFenced(t *testing.T) {
	run(t, func(e *env) {
		old, _ := e.open()
		e.write(old, 1, 10)
		l, got := e.open()
		require.Equal(t, []byte{1}, got)
		e.write(l, 3, 10)
		var away error = store.Errorf(store.KindUnavailable, "test", "no leader")
		e.before.Store(&away) // the holders tell it, not the rows
		err := old.Wait(within(time.Minute), e.append(old, 2, 10), false)
		require.Equal(t, machine.ReasonEpoch, store.ReasonOf(err))
		require.Equal(t, machine.ReasonEpoch, store.ReasonOf(<-e.lost))
		_, err = old.Append(Zeroes(0, 0, nil))
		require.Equal(t, machine.ReasonEpoch, store.ReasonOf(err))
		e.before.Store(nil)
		_, got = e.open()
		require.Equal(t, []byte{1, 3}, got)
	}, 2, 2, 2)
}
