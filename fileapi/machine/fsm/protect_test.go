package fsm

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func (e *env) protect(s, replaces machine.SessionID) *machine.Protected {
	r, err := e.c.Protect(ctx, &machine.Protect{KeepAlive: machine.KeepAlive{Renew: machine.Renew{Session: s}}, Replaces: replaces})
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
		dir := e.make(machine.Root, "dir", machine.TypeDir, 0o777)
		n := e.make(dir, "f", machine.TypeFile, 0o666)
		lent := e.make(machine.Root, "lent", machine.TypeDir, 0o777)
		holder := e.session("holder")
		require.Empty(t, e.protect(holder, 0).Recalled)
		_, err := e.c.Lease(ctx, &machine.Lease{Caller: machine.Caller{Session: holder}, Inos: []machine.Ino{n}})
		require.NoError(t, err)
		d, err := e.c.Delegate(ctx, &machine.Delegate{Caller: machine.Caller{Session: holder}, Dir: lent})
		require.NoError(t, err)
		require.True(t, d.Granted)
		chmodLent := func() error {
			_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: lent, Set: machine.SetMode, Mode: 0o700})
			return err
		}

		for range 3 {
			requireFails(t, e.write(e.first, n, "x"), store.KindConflict, machine.ReasonRecall)
			requireFails(t, chmodLent(), store.KindConflict, machine.ReasonRecall)
			e.alive(5*time.Second, e.first, holder)
		}
		require.NoError(t, e.write(e.first, n, "x"), "the read lease has lapsed")
		requireFails(t, chmodLent(), store.KindConflict, machine.ReasonRecall)
		require.ElementsMatch(t, []machine.Ino{n, lent}, e.protect(holder, 0).Recalled)
		notices, err := e.c.Notices(ctx, holder)
		require.NoError(t, err)
		require.ElementsMatch(t, []machine.Ino{n, lent}, notices.Recalled)

		require.NoError(t, e.c.Yield(ctx, &machine.Yield{Session: holder, Inos: notices.Recalled}))
		require.NoError(t, chmodLent())
		require.Empty(t, e.protect(holder, 0).Recalled)
	})
}

// expire has a protected session open one file and announce it, open another without announcing it, create
// a third without a name, and fall silent. The first session then removes the names.
func (e *env) expire() (silent machine.SessionID, files []machine.Ino) {
	files = []machine.Ino{e.file("announced"), e.file("unannounced")}
	silent = e.session("silent")
	e.protect(silent, 0)
	_, err := e.c.Announce(ctx, &machine.Announce{Session: silent, Open: files[:1]})
	require.NoError(e.t, err)
	unnamed, err := e.c.MakeUnnamed(ctx, &machine.MakeUnnamed{Caller: machine.Caller{Session: silent}, Dir: machine.Root})
	require.NoError(e.t, err)
	files = append(files, unnamed.Ino)
	e.work(30*time.Second, e.first)
	_, err = e.c.Renew(ctx, &machine.Renew{Session: silent})
	requireFails(e.t, err, store.KindPrecondition, machine.ReasonSession)
	require.NoError(e.t, e.remove(machine.Root, "announced", false))
	require.NoError(e.t, e.remove(machine.Root, "unannounced", false))
	return silent, files
}

// work renews sessions and reaps, as mounts do.
func (e *env) work(d time.Duration, sessions ...machine.SessionID) {
	for ; d > 0; d -= 5 * time.Second {
		e.wait(5 * time.Second)
		for _, s := range sessions {
			e.renew(s, e.renew(s, 0).Now)
		}
		e.reap()
	}
}

func (e *env) exist(files []machine.Ino) (exist []bool) {
	for _, n := range files {
		_, err := e.c.Attr(ctx, n)
		if err != nil {
			require.Equal(e.t, machine.ReasonStale, store.ReasonOf(err))
		}
		exist = append(exist, err == nil)
	}
	return exist
}

func TestExpiredSessionsKeepTheirFilesForTenMinutes(t *testing.T) {
	inEachLayout(t, func(t *testing.T, e *env) {
		_, files := e.expire()
		e.work(10*time.Minute-20*time.Second, e.first)
		require.Equal(t, []bool{true, true, true}, e.exist(files))
		e.work(time.Minute, e.first)
		require.Equal(t, []bool{false, false, false}, e.exist(files))
	})
}

func TestOnlyTheSameMountEndsTheLingering(t *testing.T) {
	inEachLayout(t, func(t *testing.T, e *env) {
		silent, files := e.expire()
		e.protect(e.first, silent)
		e.work(30*time.Second, e.first)
		require.Equal(t, []bool{true, true, true}, e.exist(files))

		next := e.session("silent")
		_, err := e.c.Announce(ctx, &machine.Announce{Session: next, Open: files[1:2]})
		require.NoError(t, err)
		e.protect(next, silent)
		e.work(30*time.Second, e.first, next)
		require.Equal(t, []bool{false, true, false}, e.exist(files))
	})
}

func TestSweepEndsTheLingeringWithoutMounts(t *testing.T) {
	inEachLayout(t, func(t *testing.T, e *env) {
		_, files := e.expire()
		require.NoError(t, e.c.CloseSession(ctx, &machine.CloseSession{Session: e.first}))
		e.wait(10 * time.Minute)
		for range 100 {
			b, err := e.c.Backlog(ctx)
			require.NoError(t, err)
			if !b.Sweepable {
				break
			}
			_, err = e.c.Sweep(ctx)
			require.NoError(t, err)
			e.wait(time.Second)
		}
		require.Equal(t, []bool{false, false, false}, e.exist(files))
	})
}
