package mount

import (
	"context"
	"encoding/json"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// succeed has another process go on with a mount.
func (e *env) succeed(fs *FS, files ...File) (*FS, []File) {
	st, err := fs.Pause(ctx, files)
	require.NoError(e.t, err)
	b, err := json.Marshal(st)
	require.NoError(e.t, err)
	var passed State
	require.NoError(e.t, json.Unmarshal(b, &passed))
	next, files := Continue(Config{Store: &arenaStore{memstore.Faulty{Store: e.mem}}, FS: e.ns, Key: e.key, Logger: slog.New(slog.DiscardHandler)}, &passed)
	e.forget(fs)
	e.mounts = append(e.mounts, next)
	fs.Leave()
	next.Resume()
	return next, files
}

// What was written is there, what has no name stays while it is open, and locks go on.
func TestAnotherProcessGoesOn(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		f, nameless := e.create(a, "f", 0), e.create(a, "nameless", 0)
		e.write(f, 0, []byte("written"))
		e.write(nameless, 0, []byte("open"))
		l := flock(f.n.no, 1, true)
		require.NoError(t, a.SetLock(ctx, l))

		next, files := e.succeed(a, f, nameless)
		_, err := b.Remove(ctx, &machine.Remove{Dir: machine.Root, Name: "nameless"})
		require.NoError(t, err)
		require.Equal(t, "written", string(e.content(b, "f")))
		requireFails(t, b.SetLock(ctx, flock(f.n.no, 1, false)), store.KindConflict, ReasonLocked)
		time.Sleep(10 * time.Minute) // leases run out, and what nobody has open goes
		require.Equal(t, "open", string(e.read(files[1], 0, 10)))
		e.write(files[0], 0, []byte("WRI"))
		requireFails(t, b.SetLock(ctx, flock(f.n.no, 1, false)), store.KindConflict, ReasonLocked)

		next, files = e.succeed(next, files...)
		require.Equal(t, "WRItten", string(e.read(files[0], 0, 10)))
		require.NoError(t, next.SetLock(ctx, unlocked(l)))
		require.NoError(t, b.SetLock(ctx, flock(f.n.no, 1, false)))
		for _, f := range files {
			e.done(f)
		}
	})
}

// TestLeasesArePassedOn has a mount change what is leased to a session whose process was replaced.
// If nobody gave the leases back, the session would end, and with it the lock.
func TestLeasesArePassedOn(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		f := e.create(a, "f", 0)
		require.NoError(t, a.SetLock(ctx, flock(f.n.no, 1, true)))
		for range 2 * patience {
			_, err := a.Attr(ctx, machine.Root)
			require.NoError(t, err)
			time.Sleep(batchEvery)
		}
		e.show(a, machine.Root)
		session := a.Session()

		next, files := e.succeed(a, f)
		told := make(chan Change, 100)
		next.OnChange(func(c Change) { told <- c })
		began := time.Now()
		e.done(e.create(b, "g", 0))
		require.Less(t, time.Since(began), time.Second)
		for c := range told { // before that the kernel has forgotten it
			if c == (Change{Ino: machine.Root}) {
				break
			}
		}
		time.Sleep(time.Minute)
		require.Equal(t, session, next.Session())
		_, err := machine.NewClient(e.mem, e.ns).SetAttr(ctx, &machine.SetAttr{Caller: machine.Caller{Session: b.Session()}, Ino: f.n.no, Set: machine.SetMode})
		require.NoError(t, err, "what the kernel was not shown was given back, too")
		require.NoError(t, files[0].Sync(ctx))
		e.done(files[0])
	})
}

// A mount that cannot reach the cluster keeps its process.
func TestPauseFails(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		fs := e.mount(w.faults)
		f := e.create(fs, "f", 0)
		e.write(f, 0, []byte("written"))
		w.cut(true, true)
		limited, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		_, err := fs.Pause(limited, []File{f})
		require.Error(t, err)
		w.cut(false, false)
		fs.Resume()
		e.done(f)
		require.Equal(t, "written", string(e.content(fs, "f")))
	})
}
