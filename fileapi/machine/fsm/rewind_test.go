package fsm

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// aheadNext has f change rows as if group time had been two days ahead.
func (e *env) aheadNext(f func(c *change, ahead store.Time)) {
	e.probe.before = func(c *change) { f(c, c.at+store.Time((48*time.Hour).Milliseconds())) }
	e.renew(e.first, 0)
}

// A trash that was emptied while group time was ahead keeps what is removed after the rewind.
func TestTrashAfterRewind(t *testing.T) {
	e := newEnv(t)
	e.setTrash(testKeep)
	e.aheadNext(func(c *change, ahead store.Time) {
		require.NoError(t, c.setTrash(func(r *trashTimeRec) { r.emptied = ahead }))
	})
	n := e.file("f")
	require.NoError(t, e.remove(machine.Root, "f", false))
	e.reapLater(e.first)
	trash := e.trash()
	require.Len(t, trash, 1)
	require.NoError(t, e.restore(&trash[0]))
	require.Equal(t, n, e.lookup("f"))
}

// A session from before a rewind gets one lease to come back. Until then it may have any
// removed file open.
func TestSessionAfterRewind(t *testing.T) {
	e := newEnv(t)
	silent := e.session("silent")
	e.aheadNext(func(c *change, ahead store.Time) {
		r, err := c.session(silent)
		require.NoError(t, err)
		r.renewed, r.announced = ahead, ahead
		c.putSession(silent, r)
	})
	e.file("f")
	require.NoError(t, e.remove(machine.Root, "f", false))
	require.Zero(t, e.reapLater(e.first))
	reaped := 0
	for range 8 {
		e.wait(testLease * time.Millisecond / 2)
		reaped += e.reapLater(e.first)
	}
	require.Equal(t, 1, reaped)
	_, err := e.c.Renew(ctx, &machine.Renew{Session: silent})
	requireFails(t, err, store.KindPrecondition, machine.ReasonSession)
}
