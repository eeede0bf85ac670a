package mount

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// writesBehind reports whether a file is closed before it is committed, after one has been.
func (e *env) writesBehind(fs *FS, dir machine.Ino, name string) bool {
	require.NoError(e.t, put(fs, dir, name+" first", []byte("data")))
	require.NoError(e.t, fs.Sync(ctx))
	require.NoError(e.t, put(fs, dir, name, []byte("data")))
	fs.behind.mu.Lock()
	defer fs.behind.mu.Unlock()
	return len(fs.behind.queue) > 0
}

// stalls holds all calls up while the wire is cut: a partition is silence, not an error.
func (w *wire) stalls(f *memstore.Faulty) {
	f.BeforeDo = func(context.Context, []byte, []byte) error {
		for w.noCommands.Load() {
			time.Sleep(10 * time.Millisecond)
		}
		return nil
	}
	f.BeforeAsk, f.AfterAsk = f.BeforeDo, f.BeforeDo
}

func TestNothingFollowsALoss(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.behind = true
		a, b := e.mount(rejecting("bad")), e.mount()
		dir := e.busyDir(a)
		require.NoError(t, put(a, dir, "config", []byte("old")))
		require.NoError(t, put(a, dir, "tmp", []byte("bad")))
		replace := &machine.Rename{Dir: dir, Name: "tmp", ToDir: dir, ToName: "config"}
		_, err := a.Rename(ctx, replace)
		require.NoError(t, err)
		require.NoError(t, put(a, dir, "done", []byte("yes")))
		time.Sleep(time.Second)

		lost := func(err error) { t.Helper(); requireFails(t, err, store.KindNoSpace, machine.ReasonQuota) }
		tmp, err := a.Lookup(ctx, &machine.Caller{}, dir, "tmp")
		require.NoError(t, err)
		for range 2 {
			f, err := a.Open(ctx, &machine.Caller{}, tmp.Ino, unix.O_RDONLY)
			require.NoError(t, err)
			lost(f.Sync(ctx))
			e.done(f)
			lost(a.SyncDir(ctx, dir))
			_, err = a.Rename(ctx, replace)
			lost(err)
			lost(put(a, machine.Root, "elsewhere", nil))
			require.NoError(t, a.Drain(ctx))
			lost(a.Lost())
			a, _ = e.succeed(a)
		}
		want := map[string]string{"first0": "", "first1": "", "first2": "", "first3": "", "config": "old", "tmp": ""}
		require.Equal(t, want, e.files(a, dir))
		require.Equal(t, want, e.files(b, dir))
		e.forget(a)
		lost(a.Close(ctx))
	})
}

func TestWriteBehindStopsInAPartitionAndIsReplayed(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		e.behind = true
		a, b := e.mount(w.stalls), e.mount()
		dir := e.busyDir(a)
		require.True(t, e.writesBehind(a, dir, "before"))
		require.NoError(t, a.Sync(ctx))
		w.cut(true, true)
		closed := make(chan string, 100)
		go func() {
			defer close(closed)
			for i := range cap(closed) {
				if name := fmt.Sprint("job", i); put(a, dir, name, []byte(name)) == nil {
					closed <- name
				}
				time.Sleep(100 * time.Millisecond)
			}
		}()
		require.NoError(t, put(b, dir, "other", []byte("from b"))) // it ends the silent session
		require.InDelta(t, int(creditTime/(100*time.Millisecond)), len(closed), 1)
		w.cut(false, false)
		want := e.files(b, dir)
		for name := range closed {
			want[name] = name
		}
		require.NoError(t, a.Sync(ctx))
		require.Len(t, want, 100+borrowAfter+2+3)
		require.Equal(t, want, e.files(b, dir))
	})
}

func TestReplayNeverUndoesTheWorkOfOthers(t *testing.T) {
	for name, change := range map[string]func(fs *FS, dir, file machine.Ino) error{
		"unlink": func(fs *FS, dir, _ machine.Ino) error {
			_, err := fs.Remove(ctx, &machine.Remove{Dir: dir, Name: "first3"})
			return err
		},
		"write": func(fs *FS, _, file machine.Ino) error {
			f, err := fs.Open(ctx, &machine.Caller{}, file, unix.O_WRONLY)
			if err == nil {
				_, err = f.Write(ctx, []byte("from a"), 0)
				err = errors.Join(err, f.Flush(ctx, 1), f.Close())
			}
			return err
		},
		"chmod": func(fs *FS, _, file machine.Ino) error {
			_, err := fs.SetAttr(ctx, &machine.SetAttr{Ino: file, Set: machine.SetMode})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, e *env) {
				var w wire
				e.behind = true
				a, b := e.mount(w.faults), e.mount()
				dir := e.busyDir(a)
				file, err := a.Lookup(ctx, &machine.Caller{}, dir, "first3")
				require.NoError(t, err)
				w.cut(true, false)
				require.NoError(t, change(a, dir, file.Ino))
				require.NoError(t, put(a, dir, "after", nil))
				require.NoError(t, put(b, dir, "first3", []byte("from b")))
				w.cut(false, false)
				requireFails(t, a.Sync(ctx), store.KindPrecondition, ReasonLost)
				require.Equal(t, map[string]string{"first0": "", "first1": "", "first2": "", "first3": "from b"}, e.files(b, dir))
				e.kill(a, &w)
			})
		})
	}
}

// A node tells the room on the disks as the limit of the filesystem, in its answers only.
type smallDisks struct {
	store.Store
	small store.NS // a filesystem with such a limit
	query []byte   // the question for space
	full  atomic.Bool
}

func (s *smallDisks) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	if s.query == nil {
		s.query = query
	}
	if s.full.Load() && bytes.Equal(query, s.query) {
		ns = s.small
	}
	return s.Store.Ask(ctx, ns, key, query)
}

func TestWriteBehindStopsWhenDisksAreNearlyFull(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		disks := &smallDisks{Store: e.mem, small: e.ns + 1}
		small := machine.NewClient(disks, disks.small)
		_, err := small.Format(ctx, &machine.Format{})
		require.NoError(t, err)
		require.NoError(t, small.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: minSpace - 1}}))
		_, err = small.Space(ctx, machine.Root)
		require.NoError(t, err)
		e.behind = true
		a := e.mount(func(f *memstore.Faulty) { f.Store = disks })
		dir := e.busyDir(a)
		for i, full := range []bool{false, true, false} {
			disks.full.Store(full)
			time.Sleep(2 * spaceEvery)
			require.Equal(t, !full, e.writesBehind(a, dir, fmt.Sprint(i)))
		}
	})
}

func TestWriteBehindStopsUnderALimit(t *testing.T) {
	for name, limit := range map[string]func(*machine.Client, machine.Ino) error{
		"filesystem": func(c *machine.Client, _ machine.Ino) error {
			return c.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 50_000}})
		},
		"directory": func(c *machine.Client, dir machine.Ino) error {
			return c.SetLimit(ctx, &machine.SetLimit{Dir: dir, Limit: machine.Usage{Bytes: 50_000}})
		},
		"inodes": func(c *machine.Client, dir machine.Ino) error {
			return c.SetLimit(ctx, &machine.SetLimit{Dir: dir, Limit: machine.Usage{Inodes: 50}})
		},
		"user": func(c *machine.Client, _ machine.Ino) error {
			return c.SetUserLimit(ctx, &machine.SetUserLimit{Limit: machine.Usage{Bytes: 50_000}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, e *env) {
				e.behind = true
				a := e.mount()
				dir := e.busyDir(a)
				require.True(t, e.writesBehind(a, dir, "before"))
				require.NoError(t, limit(machine.NewClient(e.mem, e.ns), dir))
				data, closed := noise(1, 1000), []string(nil)
				for i := range 100 {
					if err := put(a, dir, fmt.Sprint(i), data); err == nil {
						closed = append(closed, fmt.Sprint(i))
					} else {
						require.Equal(t, store.KindNoSpace, store.KindOf(err), err)
					}
					time.Sleep(100 * time.Millisecond)
				}
				require.InDelta(t, 47, len(closed), 3)
				require.NoError(t, a.Sync(ctx))
				got := e.files(e.mount(), dir)
				for _, name := range closed {
					require.Equal(t, string(data), got[name])
				}
			})
		})
	}
}

// Root unpacks files for a user who has a limit.
func TestWriteBehindHeedsTheLimitOfTheNewOwner(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.behind = true
		a := e.mount()
		require.NoError(t, a.rows.SetUserLimit(ctx, &machine.SetUserLimit{UID: 7, Limit: machine.Usage{Bytes: 1}}))
		dir := e.busyDir(a)
		require.True(t, e.writesBehind(a, dir, "file"))
		file, err := a.Lookup(ctx, &machine.Caller{}, dir, "file")
		require.NoError(t, err)
		_, err = a.SetAttr(ctx, &machine.SetAttr{Ino: file.Ino, Set: machine.SetUID, UID: 7})
		requireFails(t, err, store.KindNoSpace, machine.ReasonQuota)
		require.NoError(t, a.Sync(ctx))
	})
}

func TestDrainSuspendsWriteBehind(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.behind = true
		a := e.mount()
		dir := e.busyDir(a)
		require.True(t, e.writesBehind(a, dir, "before"))
		require.NoError(t, a.Drain(ctx))
		require.False(t, e.writesBehind(a, dir, "while"))
		time.Sleep(drainTime)
		require.True(t, e.writesBehind(a, dir, "after"))
	})
}
