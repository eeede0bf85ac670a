package wal

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// countedCalls counts the calls to holders by kind.
type countedCalls struct {
	store.Journals
	syncs, both atomic.Int32
	between     func(holder uint32) // if set, it runs between an append and its sync
}

func (j *countedCalls) Sync(ctx context.Context, holder uint32) (uint64, error) {
	j.syncs.Add(1)
	return j.Journals.Sync(ctx, holder)
}

func (j *countedCalls) AppendSync(ctx context.Context, holder uint32, s store.Segment, epoch uint64, records []store.Record) (uint64, error) {
	j.both.Add(1)
	if err := j.Append(ctx, holder, s, epoch, records); err != nil {
		return 0, err
	}
	if j.between != nil {
		j.between(holder)
	}
	return j.Journals.Sync(ctx, holder)
}

// counted opens a log whose three holders have synced record 1.
func (e *env) counted(calls *countedCalls) *Log {
	l, _ := e.open()
	require.NoError(e.t, l.Certain(ctx, e.append(l, 1, 10)))
	synctest.Wait()
	calls.Journals = e.journals
	l.cfg.Journals = calls
	return l
}

func TestADurableWriteIsOneCall(t *testing.T) {
	run(t, func(e *env) {
		calls := &countedCalls{}
		l := e.counted(calls)
		require.NoError(e.t, l.Certain(ctx, e.append(l, 2, 10)))
		require.Zero(e.t, calls.syncs.Load())
		stop(l)
		for _, h := range e.journals.Holders() {
			e.journals.PowerCycle(h)
		}
		_, got := e.open()
		require.Equal(e.t, []byte{1, 2}, got)
	}, 1, 1, 1)
}

func TestSyncsStartEarlyOnlyWhileEachWriteIsFlushed(t *testing.T) {
	run(t, func(e *env) {
		calls := &countedCalls{}
		l := e.counted(calls)
		for range 10 {
			e.write(l, 2, 10)
			require.NoError(e.t, l.Certain(ctx, l.Acked()))
		}
		require.EqualValues(e.t, 3*earlySyncAfter, calls.syncs.Load())
		calls.both.Store(0)
		for range 10 {
			e.write(l, 3, 10)
			e.write(l, 4, 10)
			require.NoError(e.t, l.Certain(ctx, l.Acked()))
		}
		require.EqualValues(e.t, 3, calls.both.Load(), "only the first write was expected to be flushed")
	}, 1, 1, 1)
}

func TestAnEarlySyncAfterALossOfPowerDoesNotCount(t *testing.T) {
	run(t, func(e *env) {
		l := e.counted(&countedCalls{between: e.journals.PowerCycle})
		require.ErrorIs(e.t, l.Wait(within(time.Minute), e.append(l, 2, 10), true), context.DeadlineExceeded)
	}, 1, 1, 1)
}

func TestPlainWritesDoNotKeepWaitingForSyncs(t *testing.T) {
	run(t, func(e *env) {
		l := e.counted(&countedCalls{})
		e.journals.SetFaults(func(_ uint32, call string) (f memstore.JournalFault) {
			if call == "sync" {
				f.Delay = 10 * time.Millisecond
			}
			return f
		})
		var waited time.Duration
		for range 10 {
			durable := make(chan error)
			lsn := e.append(l, 2, 10)
			go func() { durable <- l.Certain(ctx, lsn) }()
			synctest.Wait()
			waited += e.write(l, 3, 10)
			require.NoError(e.t, <-durable)
		}
		require.Equal(e.t, 10*time.Millisecond, waited, "only the first one waits")
	}, 1, 1, 1)
}
