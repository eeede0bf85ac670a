package machine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func (e *env) protect(s, replaces SessionID) *Protected {
	r, err := e.c.Protect(ctx, &Protect{KeepAlive: KeepAlive{Renew: Renew{Session: s}}, Replaces: replaces})
	require.NoError(e.t, err)
	return r
}

// inEachLayout runs a test on a filesystem of one range, and on split ones.
func inEachLayout(t *testing.T, f func(*testing.T, *env)) {
	for _, layout := range []string{whole, split, shattered} {
		t.Run(layout, func(t *testing.T) {
			e := newEnv(t)
			if *layoutFlag == whole {
				e.arrange(layout)
			}
			f(t, e)
		})
	}
}

func TestOverdueLeasesEndNoProtectedSession(t *testing.T) {
	inEachLayout(t, func(t *testing.T, e *env) {
		dir := e.make(Root, "dir", TypeDir, 0o777)
		n := e.make(dir, "f", TypeFile, 0o666)
		lent := e.make(Root, "lent", TypeDir, 0o777)
		holder := e.session("holder")
		require.False(t, e.protect(holder, 0).Recalled)
		_, err := e.c.Lease(ctx, &Lease{Caller: Caller{Session: holder}, Inos: []Ino{n}})
		require.NoError(t, err)
		d, err := e.c.Delegate(ctx, &Delegate{Caller{Session: holder}, lent})
		require.NoError(t, err)
		require.True(t, d.Granted)
		chmodLent := func() error {
			_, err := e.c.SetAttr(ctx, &SetAttr{Caller: e.as(0), Ino: lent, Set: SetMode, Mode: 0o700})
			return err
		}

		for range 3 {
			requireFails(t, e.write(e.first, n, "x"), store.KindConflict, ReasonRecall)
			requireFails(t, chmodLent(), store.KindConflict, ReasonRecall)
			e.alive(5*time.Second, e.first, holder)
		}
		require.NoError(t, e.write(e.first, n, "x"), "the read lease has lapsed")
		requireFails(t, chmodLent(), store.KindConflict, ReasonRecall)
		require.True(t, e.protect(holder, 0).Recalled)
		notices, err := e.c.Notices(ctx, holder)
		require.NoError(t, err)
		require.ElementsMatch(t, []Ino{n, lent}, notices.Recalled)

		require.NoError(t, e.c.Yield(ctx, &Yield{holder, notices.Recalled}))
		require.NoError(t, chmodLent())
		require.False(t, e.protect(holder, 0).Recalled)
	})
}
