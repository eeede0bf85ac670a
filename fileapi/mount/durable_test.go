package mount

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// kill ends a mount as SIGKILL would.
func (e *env) kill(fs *FS, w *wire) {
	w.cut(true, true)
	e.forget(fs)
	fs.end()
}

// put creates, writes and closes a file, and returns the first error.
func put(fs *FS, dir machine.Ino, name string, data []byte) error {
	x := asked(name)
	x.Dir = dir
	_, f, err := fs.Create(ctx, x, unix.O_RDWR)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.Write(ctx, data, 0); err != nil {
		return err
	}
	return f.Flush(ctx, 1)
}

// files returns the contents of the regular files in a directory.
func (e *env) files(fs *FS, dir machine.Ino) map[string]string {
	l, err := fs.Entries(ctx, dir, 0, machine.MaxPage, false)
	require.NoError(e.t, err)
	all := map[string]string{}
	for _, x := range l.List {
		if x.Type == machine.TypeFile {
			f, err := fs.Open(ctx, &machine.Caller{}, x.Ino, unix.O_RDONLY)
			require.NoError(e.t, err)
			all[x.Name] = string(e.read(f, 0, 1<<10))
			e.done(f)
		}
	}
	return all
}

// rejecting returns a fault that rejects, as a quota would, every command that contains a marker.
func rejecting(marker string) func(*memstore.Faulty) {
	return func(f *memstore.Faulty) {
		f.BeforeDo = func(_ context.Context, _, cmd []byte) error {
			if time.Sleep(time.Millisecond); bytes.Contains(cmd, []byte(marker)) {
				return &store.Error{Op: "test", Kind: store.KindNoSpace, Reason: machine.ReasonQuota}
			}
			return nil
		}
	}
}

func TestCallsAreDurableWhenTheyReturn(t *testing.T) {
	made := func(x machine.Make) func(*FS, machine.Ino, machine.Ino) error {
		return func(fs *FS, dir, _ machine.Ino) error {
			x.Dir, x.Name, x.Exclusive = dir, "new", true
			_, err := fs.Make(ctx, &x)
			return err
		}
	}
	for name, call := range map[string]func(fs *FS, dir, file machine.Ino) error{
		"close":       func(fs *FS, dir, _ machine.Ino) error { return put(fs, dir, "new", []byte("data")) },
		"close empty": func(fs *FS, dir, _ machine.Ino) error { return put(fs, dir, "new", nil) },
		"close large": func(fs *FS, dir, _ machine.Ino) error { return put(fs, dir, "new", noise(1, 1<<20)) },
		"mkdir":       made(machine.Make{Type: machine.TypeDir}),
		"mknod":       made(machine.Make{Type: machine.TypeFile}),
		"symlink":     made(machine.Make{Type: machine.TypeSymlink, Target: "there"}),
		"link": func(fs *FS, dir, file machine.Ino) error {
			_, err := fs.Link(ctx, &machine.Link{Ino: file, Dir: dir, Name: "new"})
			return err
		},
		"rename": func(fs *FS, dir, _ machine.Ino) error {
			_, err := fs.Rename(ctx, &machine.Rename{Dir: dir, Name: "file", ToDir: dir, ToName: "new"})
			return err
		},
		"unlink": func(fs *FS, dir, _ machine.Ino) error {
			_, err := fs.Remove(ctx, &machine.Remove{Dir: dir, Name: "file"})
			return err
		},
		"rmdir": func(fs *FS, dir, _ machine.Ino) error {
			_, err := fs.Remove(ctx, &machine.Remove{Dir: dir, Name: "sub", Directory: true})
			return err
		},
		"chmod": func(fs *FS, _, file machine.Ino) error {
			_, err := fs.SetAttr(ctx, &machine.SetAttr{Ino: file, Set: machine.SetMode, Mode: 0o400})
			return err
		},
		"truncate": func(fs *FS, _, file machine.Ino) error {
			_, err := fs.SetAttr(ctx, &machine.SetAttr{Ino: file, Set: machine.SetSize, Size: 1})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, e *env) {
				var w wire
				a := e.mount(w.faults)
				dir := e.busyDir(a)
				e.mkdirIn(a, dir, "sub")
				file, f := e.createIn(a, dir, "file")
				e.write(f, 0, []byte("data"))
				e.done(f)
				state := func(fs *FS) (all []string) {
					for _, name := range []string{"sub", "file", "new"} {
						if x, err := fs.Lookup(ctx, &machine.Caller{}, dir, name); err == nil {
							all = append(all, fmt.Sprint(name, x.Ino, x.Mode, x.Size))
						}
					}
					return all
				}
				before, began := state(a), time.Now()
				require.NoError(t, call(a, dir, file))
				require.Zero(t, time.Since(began), "no timer is on the commit path")
				w.cut(true, false)
				want := state(a)
				require.NotEqual(t, before, want)
				e.kill(a, &w)
				require.Equal(t, want, state(e.mount()))
			})
		})
	}
}

func TestSmallFileIsOneCommand(t *testing.T) {
	for _, size := range []int{0, 1000, 100_000, 1 << 20} {
		bubble(t, func(t *testing.T, e *env) {
			var w wire
			a, b := e.mount(w.faults), e.mount()
			require.NoError(t, a.rows.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 1 << 30}}))
			dir := e.busyDir(a)
			_, err := a.Entries(ctx, dir, 0, 100, false)
			require.NoError(t, err)
			data := noise(1, size)
			for i := range 10 {
				commands, queries := w.commands.Load(), w.queries.Load()
				_, err := a.Lookup(ctx, &machine.Caller{}, dir, fmt.Sprint(i))
				requireFails(t, err, store.KindNotFound, machine.ReasonName)
				file, f := e.createIn(a, dir, fmt.Sprint(i))
				e.write(f, 0, data[:size/2])
				e.write(f, int64(size/2), data[size/2:])
				for _, set := range []machine.Set{machine.SetMtime, machine.SetUID, machine.SetMode} {
					_, err := a.SetAttr(ctx, &machine.SetAttr{Ino: file, Set: set, Mtime: 7, UID: 8, Mode: 0o640})
					require.NoError(t, err)
				}
				if i%2 == 0 {
					require.NoError(t, f.Sync(ctx))
				}
				e.done(f)
				synctest.Wait()
				require.EqualValues(t, 1, w.commands.Load()-commands, "commands for %d bytes", size)
				require.Equal(t, queries, w.queries.Load())
			}
			got, err := b.Lookup(ctx, &machine.Caller{}, dir, "9")
			require.NoError(t, err)
			require.Equal(t, fmt.Sprint(size, 7, 8, 0o640), fmt.Sprint(got.Size, got.Mtime, got.UID, got.Mode))
			f, err := b.Open(ctx, &machine.Caller{}, got.Ino, unix.O_RDONLY)
			require.NoError(t, err)
			require.True(t, bytes.Equal(data, e.read(f, 0, size+1)))
			e.done(f)
		})
	}
}

func TestConcurrentCallersShareCommits(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var commands atomic.Int64
		a := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(context.Context, []byte, []byte) error {
				commands.Add(1)
				time.Sleep(time.Millisecond)
				return nil
			}
		})
		dir := e.busyDir(a)
		before := commands.Load()
		var all sync.WaitGroup
		for i := range 16 {
			all.Go(func() {
				for k := range 40 {
					require.NoError(t, put(a, dir, fmt.Sprint(i, "-", k), []byte("data")))
				}
			})
		}
		all.Wait()
		require.Less(t, commands.Load()-before, int64(16*40/6), "two batches of eight take turns")
		require.Len(t, e.files(e.mount(), dir), 16*40+borrowAfter+2)
	})
}

func TestRejectionReachesItsCallerOnly(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(rejecting("bad")), e.mount()
		dir := e.busyDir(a)
		session := a.Session()
		calls := map[string]func() error{
			"bad name": func() error { return put(a, dir, "bad", []byte("data")) },
			"bad data": func() error { return put(a, dir, "empty", []byte("bad")) },
			"bad mkdir": func() error {
				_, err := a.Make(ctx, &machine.Make{Dir: dir, Name: "bad dir", Type: machine.TypeDir, Exclusive: true})
				return err
			},
			"bad rename": func() error {
				_, err := a.Rename(ctx, &machine.Rename{Dir: dir, Name: "first3", ToDir: dir, ToName: "bad place"})
				return err
			},
			"unlink": func() error {
				_, err := a.Remove(ctx, &machine.Remove{Dir: dir, Name: "first2"})
				return err
			},
		}
		want := map[string]string{"first0": "", "first1": "", "first3": "", "empty": ""}
		for i := range 8 {
			name := fmt.Sprint("good", i)
			calls[name], want[name] = func() error { return put(a, dir, name, []byte(name)) }, name
		}
		var all sync.WaitGroup
		for name, call := range calls {
			all.Go(func() {
				if err := call(); name[:3] == "bad" {
					requireFails(t, err, store.KindNoSpace, machine.ReasonQuota)
				} else {
					require.NoError(t, err, name)
				}
			})
		}
		all.Wait()
		require.Equal(t, want, e.files(a, dir))
		began := time.Now()
		require.Equal(t, want, e.files(b, dir))
		require.Less(t, time.Since(began), time.Second, "the delegation is given back")
		require.Equal(t, session, a.Session())
		require.NoError(t, a.Lost())
	})
}

func TestBlobsOfARejectedCloseAreFreed(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount()
		require.NoError(t, a.rows.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 1000}}))
		dir := e.busyDir(a)
		for _, size := range []int{1 << 20, 9 << 20} { // through the commit queue, and by itself
			requireFails(t, put(a, dir, fmt.Sprint(size), noise(1, size)), store.KindNoSpace, machine.ReasonSpace)
		}
		synctest.Wait()
		require.Equal(t, 4, e.mem.Stats().Dead)
	})
}

// A file is created and written, and the mount is cut off until another has ended its session.
func TestLeaseLostWhileACreatedFileIsOpen(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		a, b := e.mount(w.faults), e.mount()
		dir := e.busyDir(a)
		w.cut(true, true)
		_, taken := e.createIn(a, dir, "taken")
		_, free := e.createIn(a, dir, "free")
		e.write(taken, 0, []byte("from a"))
		e.write(free, 0, []byte("from a"))
		closed := make(chan error, 1)
		go func() { closed <- free.Flush(ctx, 1) }()
		require.NoError(t, put(b, dir, "taken", []byte("from b")))
		require.NoError(t, put(b, dir, "other", []byte("from b")))
		require.Empty(t, closed, "close waits for the cluster")
		w.cut(false, false)
		require.NoError(t, <-closed)
		for range 2 {
			requireFails(t, taken.Flush(ctx, 1), store.KindPrecondition, ReasonLost)
			requireFails(t, taken.Sync(ctx), store.KindPrecondition, ReasonLost)
		}
		_, err := taken.Write(ctx, []byte("more"), 0)
		requireFails(t, err, store.KindPrecondition, ReasonLost)
		require.NoError(t, free.Close())
		require.NoError(t, taken.Close())
		got := e.files(b, dir)
		require.Equal(t, []string{"from a", "from b", "from b"}, []string{got["free"], got["taken"], got["other"]})
	})
}

func TestCreatedFileIsRenamedOrUnlinkedWhileOpen(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		a := e.mount(w.faults)
		dir := e.busyDir(a)
		_, moved := e.createIn(a, dir, "tmp")
		_, gone := e.createIn(a, dir, "scratch")
		e.write(moved, 0, []byte("moved"))
		e.write(gone, 0, []byte("gone"))
		_, err := a.Rename(ctx, &machine.Rename{Dir: dir, Name: "tmp", ToDir: dir, ToName: "first3"})
		require.NoError(t, err)
		_, err = a.Remove(ctx, &machine.Remove{Dir: dir, Name: "scratch"})
		require.NoError(t, err)
		require.NoError(t, gone.Sync(ctx))
		require.Equal(t, "gone", string(e.read(gone, 0, 10)))
		e.done(gone)
		e.done(moved)
		e.kill(a, &w)
		require.Equal(t, map[string]string{"first0": "", "first1": "", "first2": "", "first3": "moved"}, e.files(e.mount(), dir))
	})
}

func TestSynchronousWriteCommitsTheCreation(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		e.behind = true
		a := e.mount(w.faults)
		x := asked("file")
		x.Dir = e.busyDir(a)
		_, f, err := a.Create(ctx, x, unix.O_WRONLY|unix.O_SYNC)
		require.NoError(t, err)
		e.write(f, 0, []byte("data"))
		e.kill(a, &w)
		require.Equal(t, "data", e.files(e.mount(), x.Dir)["file"])
	})
}

func TestInterruptedCloseIsRepeated(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		a := e.mount(w.faults)
		dir := e.busyDir(a)
		_, f := e.createIn(a, dir, "file")
		e.write(f, 0, []byte("data"))
		w.cut(true, false)
		interrupted, cancel := context.WithCancel(ctx)
		cancel()
		requireFails(t, f.Flush(interrupted, 1), store.KindCanceled, ReasonGoesOn)
		w.cut(false, false)
		e.done(f)
		e.kill(a, &w)
		require.Equal(t, "data", e.files(e.mount(), dir)["file"])
	})
}

// A child process closes an inherited descriptor before its parent does.
func TestEveryProcessHearsOfDroppedBytes(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount(rejecting("bad"))
		_, f := e.createIn(a, e.busyDir(a), "file")
		e.write(f, 0, []byte("bad"))
		requireFails(t, f.Flush(ctx, 2), store.KindNoSpace, machine.ReasonQuota)
		requireFails(t, f.Flush(ctx, 1), store.KindNoSpace, machine.ReasonQuota)
		require.NoError(t, f.Close())
		require.NoError(t, a.Lost())
	})
}

// The kernel writes the pages of a mapping after the last close(2): no call is left to fail.
func TestBytesOfAMappingAreCommittedOrReported(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount(rejecting("bad"))
		dir := e.busyDir(a)
		for _, data := range []string{"good", "bad"} {
			require.NoError(t, a.Lost())
			_, f := e.createIn(a, dir, data[:1])
			require.NoError(t, f.Flush(ctx, 1))
			e.write(f, 0, []byte(data))
			require.Equal(t, data == "bad", f.Close() != nil)
		}
		require.Empty(t, e.files(a, dir)["b"], "a reader is not told, and does not hide it")
		time.Sleep(time.Minute)
		requireFails(t, a.Lost(), store.KindNoSpace, machine.ReasonQuota)
		require.Equal(t, "good", e.files(e.mount(), dir)["g"])
	})
}

// An import closes its files without a Flush.
func TestCloseReportsAFailedCreation(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount(rejecting("bad"))
		_, f := e.createIn(a, e.busyDir(a), "bad")
		requireFails(t, f.Close(), store.KindNoSpace, machine.ReasonQuota)
	})
}

func TestSuccessorKnowsTheOutcomeOfCreations(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount(rejecting("bad"))
		dir := e.busyDir(a)
		_, bad := e.createIn(a, dir, "bad")
		_, good := e.createIn(a, dir, "good")
		e.write(good, 0, []byte("data"))
		_, files := e.succeed(a, bad, good)
		for range 2 {
			requireFails(t, files[0].Flush(ctx, 1), store.KindNoSpace, machine.ReasonQuota)
		}
		require.NoError(t, files[0].Close())
		e.done(files[1])
		require.Equal(t, "data", e.files(e.mount(), dir)["good"])
	})
}
