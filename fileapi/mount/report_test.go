package mount

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestReports(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount()
		health := func() machine.Health {
			time.Sleep(reportEvery + a.cfg.Lease)
			l, err := a.rows.Sessions(ctx, 0, 1)
			require.NoError(t, err)
			return l.List[0].Health
		}
		require.Equal(t, machine.Health{Version: "1.0"}, health())
		var stalled atomic.Int32
		stalled.Store(2)
		a.ReportStalled(func(time.Duration) (int, time.Duration) {
			n := stalled.Load()
			return int(n), time.Duration(n) * 35 * time.Second
		})
		require.Equal(t, machine.Health{Version: "1.0", Stalled: 2, Longest: 70}, health())
		stalled.Store(0)
		require.Equal(t, machine.Health{Version: "1.0"}, health(), "it is over")
	})
}

// A report that gets no answer does not keep the session from being renewed.
func TestReportsHoldNothingUp(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(ctx context.Context, _, cmd []byte) error {
				if bytes.Contains(cmd, []byte("1.0")) { // the version: it is a report
					<-ctx.Done()
				}
				return ctx.Err()
			}
		})
		b := e.mount()
		f := e.create(a, "f", 0)
		require.NoError(t, a.SetLock(ctx, flock(f.n.no, 1, false)))
		for range 10 {
			time.Sleep(a.cfg.Lease)
			requireFails(t, b.SetLock(ctx, flock(f.n.no, 1, false)), store.KindConflict, ReasonLocked)
		}
		e.done(f)
	})
}
