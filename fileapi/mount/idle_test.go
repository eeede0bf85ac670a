package mount

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestIdleMountAsksSeldomAndHearsAtOnce(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var asked atomic.Int64
		a, b := e.mount(), e.mount(func(f *memstore.Faulty) {
			f.BeforeAsk = func(context.Context, []byte, []byte) error { asked.Add(1); return nil }
		})
		f := e.create(a, "f", 0)
		e.known(b, f.n.no)
		time.Sleep(2 * idleAfter)
		before := asked.Load()
		time.Sleep(30 * time.Second)
		_, err := b.Attr(ctx, f.n.no)
		require.NoError(t, err)
		require.LessOrEqual(t, asked.Load()-before, int64(8), "its lease still counts")

		began := time.Now()
		_, err = a.SetAttr(ctx, &machine.SetAttr{Ino: f.n.no, Set: machine.SetMode, Mode: 0o600})
		require.NoError(t, err)
		require.Less(t, time.Since(began), 50*time.Millisecond)
		e.done(f)
	})
}

func TestIdleMountsOfACrowdRest(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var commands atomic.Int64
		a := e.mount()
		b := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(context.Context, []byte, []byte) error { commands.Add(1); return nil }
		})
		for range 3000 {
			_, err := a.rows.OpenSession(ctx, &machine.OpenSession{Lease: machine.MaxLease})
			require.NoError(t, err)
		}
		f, session := e.create(a, "f", 0), b.Session()
		time.Sleep(10 * time.Second)
		before := commands.Load()
		time.Sleep(2 * time.Minute)
		require.LessOrEqual(t, commands.Load()-before, int64(4), "two renewals, and perhaps its turn to reap")

		require.NoError(t, b.SetLock(ctx, flock(f.n.no, 1, false)))
		for range 30 {
			time.Sleep(time.Second)
			_, until := b.session.lease()
			require.True(t, toCome(until), "with a lock it does not rest")
		}
		require.Equal(t, session, b.Session())
		e.done(f)
	})
}
