package wal

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// oneFast lets an append take 2 ms and a sync 20 ms, except at one holder.
type oneFast struct {
	store.Journals
	fast uint32
}

func (j oneFast) Append(ctx context.Context, holder uint32, s store.Segment, epoch uint64, records []store.Record) error {
	if holder != j.fast {
		time.Sleep(2 * time.Millisecond)
	}
	return j.Journals.Append(ctx, holder, s, epoch, records)
}

func (j oneFast) Sync(ctx context.Context, holder uint32) (uint64, error) {
	if holder != j.fast {
		time.Sleep(20 * time.Millisecond)
	}
	return j.Journals.Sync(ctx, holder)
}

// openFlushing returns a log whose slow holders have begun a sync, while the fast one is idle.
func (e *env) openFlushing() *Log {
	l, _ := e.open()
	e.write(l, 1, 100)
	l.cfg.Journals = oneFast{e.journals, l.Holders()[0]}
	e.startFlush(l)
	time.Sleep(5 * time.Millisecond)
	return l
}

func (e *env) startFlush(l *Log) {
	lsn := e.append(l, 1, 100)
	go func() { assert.NoError(e.t, l.Wait(ctx, lsn, true)) }()
}

// The fast holder cannot help the first waiter any further. It must sync again when the second is first.
func TestIdleHolderSyncsForTheNextFlush(t *testing.T) {
	run(t, func(e *env) {
		l := e.openFlushing()
		lsn := e.append(l, 2, 100)
		require.NoError(e.t, l.Wait(ctx, lsn, false))
		require.NoError(e.t, l.Certain(within(50*time.Millisecond), lsn))
	}, 1, 1)
}

// Two busy holders take a record and sync it before its writer begins to wait.
func TestIdleHolderGetsARecordThatIsDurable(t *testing.T) {
	run(t, func(e *env) {
		l := e.openFlushing()
		e.startFlush(l)
		time.Sleep(time.Millisecond)
		lsn := e.append(l, 2, 100)
		time.Sleep(50 * time.Millisecond)
		require.NoError(e.t, l.Certain(within(time.Millisecond), lsn))
	}, 1, 1, 1)
}
