package mount

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/handover"
	"github.com/cairn-storage/cairn/store"
)

// mortal is the store of a process that can crash.
type mortal struct {
	store.Store
	dead atomic.Bool
}

func (m *mortal) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	if m.dead.Load() {
		return nil, store.Errorf(store.KindUnavailable, "run command", "the process is dead")
	}
	return m.Store.Do(ctx, ns, key, cmd, placed...)
}

func (e *env) supervisedConfig() Config {
	stateTable, err := handover.NewStateTable()
	require.NoError(e.t, err)
	return Config{Store: &mortal{Store: e.mem}, FS: e.ns, WriteBehind: e.behind, StateTable: stateTable, Logger: slog.New(slog.DiscardHandler)}
}

func (e *env) supervised() *FS {
	fs, err := Open(ctx, e.supervisedConfig())
	require.NoError(e.t, err)
	e.mounts = append(e.mounts, fs)
	return fs
}

// crash kills a mount, runs meanwhile, and recovers the mount with its open files.
func (e *env) crash(fs *FS, meanwhile func(), files ...File) (*FS, []File) {
	fs.cfg.Store.(*mortal).dead.Store(true)
	synctest.Wait()
	records, err := handover.ReadStateTable(fs.cfg.StateTable.File())
	require.NoError(e.t, err)
	e.forget(fs)
	fs.end()
	meanwhile()
	var ids []uint64
	for _, f := range files {
		ids = append(ids, f.(*handle).ID())
	}
	next, files, err := Recover(ctx, e.supervisedConfig(), records, ids)
	require.NoError(e.t, err)
	e.mounts = append(e.mounts, next)
	next.OnChange(func(Change) {})
	next.Resume()
	return next, files
}

func nothing() {}

func TestCrashFailsOnlyFilesThatLostData(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.supervised()
		aged, lost, sharing := e.create(a, "aged", 0), e.create(a, "lost", 0), e.create(a, "lost", 0)
		e.write(aged, 0, []byte("committed in the background"))
		time.Sleep(2 * maxAge)
		e.write(lost, 0, []byte("buffered"))

		a, files := e.crash(a, nothing, aged, lost, sharing)
		a, files = e.crash(a, nothing, files...) // before anybody was told
		requireFails(t, a.Lost(), store.KindPrecondition, ReasonLost)
		require.NoError(t, files[0].Sync(ctx))
		require.Equal(t, "committed in the background", string(e.read(files[0], 0, 100)))
		requireFails(t, files[1].Sync(ctx), store.KindPrecondition, ReasonLost)
		requireFails(t, files[2].Flush(ctx, 1), store.KindPrecondition, ReasonLost)
		require.NoError(t, a.Lost())
		e.write(files[1], 0, []byte("again"))
		require.NoError(t, files[1].Sync(ctx))

		a, files = e.crash(a, nothing, files[1])
		e.done(files[0])
		require.NoError(t, a.Lost())
		require.Equal(t, "again", string(e.content(a, "lost")))
	})
}

func TestCrashLosesUncommittedCreation(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.supervised()
		dir := e.busyDir(a)
		_, f := e.createIn(a, dir, "new")
		a, files := e.crash(a, nothing, f)
		for range 2 {
			requireFails(t, files[0].Sync(ctx), store.KindPrecondition, ReasonLost)
		}
		require.NoError(t, files[0].Close())
		require.NoError(t, a.Sync(ctx))
		require.NoError(t, put(a, dir, "new", []byte("data")))
	})
}

func TestCrashUnderWriteBehind(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.behind = true
		a := e.supervised()
		require.True(t, e.writesBehind(a, e.busyDir(a), "committed"))
		time.Sleep(time.Second)
		a, _ = e.crash(a, nothing)
		require.NoError(t, a.Lost(), "all was committed")

		dir := e.mkdirIn(a, machine.Root, "other")
		for i := 0; !e.writesBehind(a, dir, string(rune('a'+i))); i++ {
			require.Less(t, i, 20, "the directory was never delegated")
			time.Sleep(300 * time.Millisecond)
		}
		for range 2 {
			a, _ = e.crash(a, nothing)
			requireFails(t, a.Lost(), store.KindPrecondition, ReasonLost)
		}
		_, _, err := a.Create(ctx, asked("later"), unix.O_RDWR)
		requireFails(t, err, store.KindPrecondition, ReasonLost)
		e.forget(a)
		require.Error(t, a.Close(ctx))
	})
}

// The session goes on: locks stay, leases are returned, and removed files are freed when they are closed.
func TestCrashKeepsTheSession(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.supervised(), e.mount()
		f, busy, removed := e.create(a, "f", 0), e.create(b, "wanted", 0), e.create(a, "removed", 0)
		e.done(removed)
		l, theirs := flock(f.n.no, 1, true), flock(busy.n.no, 1, true)
		require.NoError(t, a.SetLock(ctx, l))
		require.NoError(t, b.SetLock(ctx, theirs))
		waiting, giveUp := context.WithCancel(ctx)
		go func(a *FS) { _ = a.SetLock(waiting, flock(busy.n.no, 2, true)) }(a) // its caller dies with the mount
		time.Sleep(time.Minute)
		dir := e.busyDir(a)
		_, err := a.Remove(ctx, &machine.Remove{Dir: machine.Root, Name: "removed"})
		require.NoError(t, err)

		a, files := e.crash(a, giveUp, f)
		began := time.Now()
		require.NoError(t, put(b, dir, "theirs", nil))
		require.Less(t, time.Since(began), 2*maxFresh)
		require.NoError(t, b.SetLock(ctx, unlocked(theirs)))
		require.NoError(t, b.SetLock(ctx, flock(busy.n.no, 3, false)))
		time.Sleep(10 * time.Minute)
		_, err = b.Attr(ctx, removed.n.no)
		requireFails(t, err, store.KindNotFound, machine.ReasonStale)
		requireFails(t, b.SetLock(ctx, flock(f.n.no, 1, false)), store.KindConflict, ReasonLocked)
		require.NoError(t, a.SetLock(ctx, unlocked(l)))
		require.NoError(t, b.SetLock(ctx, flock(f.n.no, 1, false)))
		e.done(files[0])
	})
}

func TestSlowRestartLosesLocks(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.supervised(), e.mount()
		locked, plain := e.create(a, "locked", 0), e.create(a, "plain", 0)
		require.NoError(t, a.SetLock(ctx, flock(locked.n.no, 1, true)))
		a, files := e.crash(a, func() { require.NoError(t, b.SetLock(ctx, flock(locked.n.no, 1, true))) }, locked, plain)
		for range 2 {
			_, err := files[0].Write(ctx, []byte("x"), 0)
			requireFails(t, err, store.KindPrecondition, ReasonLost)
			e.write(files[1], 0, []byte("x"))
			require.NoError(t, files[1].Sync(ctx))
			a, files = e.crash(a, nothing, files...)
		}
	})
}
