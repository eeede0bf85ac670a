package mount

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store/memstore"
)

func (e *env) mkdirIn(fs *FS, dir machine.Ino, name string) machine.Ino {
	m, err := fs.Make(ctx, &machine.Make{Dir: dir, Name: name, Type: machine.TypeDir, Mode: 0o777, Exclusive: true})
	require.NoError(e.t, err)
	return m.Ino
}

func (e *env) createIn(fs *FS, dir machine.Ino, name string) (machine.Ino, File) {
	x := asked(name)
	x.Dir = dir
	m, f, err := fs.Create(ctx, x, unix.O_RDWR)
	require.NoError(e.t, err)
	return m.Ino, f
}

// busyDir makes a directory in the root, and as many files in it as it takes to be lent it.
func (e *env) busyDir(fs *FS) machine.Ino {
	dir := e.mkdirIn(fs, machine.Root, "busy")
	for i := range borrowAfter + 2 {
		_, f := e.createIn(fs, dir, fmt.Sprint("first", i))
		e.done(f)
		time.Sleep(300 * time.Millisecond)
	}
	return dir
}

// What was made in a lent directory has no lease of its own. Once it can be reached in another way,
// neither the mount nor its kernel may go on believing what they know of it.
func TestWhatLeavesALentDirectoryIsForgotten(t *testing.T) {
	for name, publish := range map[string]func(fs *FS, lent, sub, file machine.Ino) error{
		"link": func(fs *FS, _, _, file machine.Ino) error {
			_, err := fs.Link(ctx, &machine.Link{Ino: file, Dir: machine.Root, Name: "public"})
			return err
		},
		"rename": func(fs *FS, _, sub, _ machine.Ino) error {
			_, err := fs.Rename(ctx, &machine.Rename{Dir: sub, Name: "file", ToDir: machine.Root, ToName: "public"})
			return err
		},
		"rename of a forgotten name": func(fs *FS, _, sub, _ machine.Ino) error {
			fs.leases.Lock()
			fs.leases.learnedLocked(maxLearned + 1)
			fs.leases.Unlock()
			_, err := fs.Rename(ctx, &machine.Rename{Dir: sub, Name: "file", ToDir: machine.Root, ToName: "public"})
			return err
		},
		"rename of its directory": func(fs *FS, lent, _, _ machine.Ino) error {
			_, err := fs.Rename(ctx, &machine.Rename{Dir: lent, Name: "sub", ToDir: machine.Root, ToName: "public"})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, e *env) {
				a, b := e.mount(), e.mount()
				var forgotten sync.Map
				a.OnChange(func(c Change) { forgotten.Store(c.Ino, true) })
				lent := e.busyDir(a)
				sub := e.mkdirIn(a, lent, "sub")
				file, f := e.createIn(a, sub, "file")
				e.done(f)
				for range provenBy {
					a.Fresh(file, 1)
				}
				require.Positive(t, a.Fresh(file, 1))

				require.NoError(t, publish(a, lent, sub, file))
				synctest.Wait()
				_, told := forgotten.Load(file)
				_, err := a.Attr(ctx, file)
				require.NoError(t, err)
				_, err = b.SetAttr(ctx, &machine.SetAttr{Ino: file, Set: machine.SetMode, Mode: 0o400})
				require.NoError(t, err)
				got, err := a.Attr(ctx, file)
				require.NoError(t, err)
				require.EqualValues(t, 0o400, got.Mode)
				require.True(t, told, "the kernel was told")
			})
		})
	}
}

func TestSyncFailsIfTheFileWasNeverMade(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		a, b := e.mount(w.faults), e.mount()
		dir := e.busyDir(a)
		w.cut(true, true)
		_, f := e.createIn(a, dir, "file")
		defer f.Close()
		_, err := b.Lookup(ctx, &machine.Caller{}, dir, "file") // it ends the silent session
		require.Error(t, err)
		_, other := e.createIn(b, dir, "file")
		e.done(other)
		w.cut(false, false)
		file, directory := f.Sync(ctx), a.SyncDir(ctx, dir)
		require.Error(t, file)
		require.Error(t, directory)
	})
}

// If a promise waited for the lease of a dead mount, so would all behind it, and the giving back of
// the directory: the living mount would lose its session, too.
func TestPromisesDoNotWaitForOtherMounts(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.behind = true
		a := e.mount()
		dir := e.busyDir(a)
		file, err := a.Lookup(ctx, &machine.Caller{}, dir, "first0")
		require.NoError(t, err)
		rows := machine.NewClient(e.mem, e.ns)
		dead, err := rows.OpenSession(ctx, &machine.OpenSession{Lease: 15_000})
		require.NoError(t, err)
		_, err = rows.Lease(ctx, &machine.Lease{Caller: machine.Caller{Session: dead.Session}, Inos: []machine.Ino{file.Ino}})
		require.NoError(t, err)

		began := time.Now()
		_, err = a.Rename(ctx, &machine.Rename{Dir: dir, Name: "first0", ToDir: dir, ToName: "moved"})
		require.NoError(t, err)
		_, err = a.Remove(ctx, &machine.Remove{Dir: dir, Name: "moved"})
		require.NoError(t, err)
		require.NoError(t, a.Sync(ctx))
		require.Less(t, time.Since(began), time.Second)
		told, err := rows.Notices(ctx, dead.Session)
		require.NoError(t, err)
		require.Equal(t, []machine.Ino{file.Ino}, told.Recalled)
	})
}

// Each removed file is announced as closed before the next renewal. That must come to an end though
// more are removed all the time.
func TestSessionIsRenewedWhileFilesAreRemoved(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.behind = true
		a := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(context.Context, []byte, []byte) error {
				time.Sleep(50 * time.Millisecond)
				return nil
			}
		})
		dir := e.busyDir(a)
		for began := time.Now(); time.Since(began) < 2*a.cfg.Lease; time.Sleep(20 * time.Millisecond) {
			_, f := e.createIn(a, dir, "file")
			e.done(f)
			_, err := a.Remove(ctx, &machine.Remove{Dir: dir, Name: "file"})
			require.NoError(t, err)
			_, until := a.session.lease()
			require.Greater(t, time.Until(until), a.cfg.Lease/4)
		}
	})
}

func TestPromisesAreBounded(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.behind = true
		var w wire
		a := e.mount(w.stalls)
		dir := e.busyDir(a)
		w.cut(true, false)
		defer w.cut(false, false)
		soon, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		made := 0
		for ; made < 2*maxPromises; made++ {
			if _, err := a.SetAttr(soon, &machine.SetAttr{Ino: dir, Set: machine.SetMtime, Mtime: int64(made)}); err != nil {
				break
			}
		}
		require.InDelta(t, maxPromises, made, 1)
	})
}

func TestStrictMountKeepsNothingBack(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		e.strict = true
		a, b := e.mount(w.faults), e.mount()
		dir := e.busyDir(a)
		file, f := e.createIn(a, dir, "file")
		defer e.done(f)
		e.write(f, 0, []byte("not closed"))
		for range 2 * provenBy {
			require.Zero(t, a.Fresh(file, 1))
		}
		w.cut(true, true)
		defer w.cut(false, false)
		got, err := b.Lookup(ctx, &machine.Caller{}, dir, "file")
		require.NoError(t, err)
		require.EqualValues(t, len("not closed"), got.Size)
	})
}

func TestACLThatIsAModeCostsNoCommand(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.behind = true
		var w wire
		a, b := e.mount(w.faults), e.mount()
		dir := e.busyDir(a)
		file, f := e.createIn(a, dir, "file")
		e.done(f)
		entry := func(tag, perm byte) []byte { return []byte{tag, 0, perm, 0, 0xff, 0xff, 0xff, 0xff} }
		before := w.commands.Load()
		_, err := a.SetXattr(ctx, &machine.SetXattr{
			Ino: file, Name: "system.posix_acl_access", Value: slices.Concat([]byte{2, 0, 0, 0}, entry(1, 7), entry(4, 5), entry(0x20, 1)),
		})
		require.NoError(t, err)
		require.Equal(t, before, w.commands.Load())
		got, err := b.Lookup(ctx, &machine.Caller{}, dir, "file")
		require.NoError(t, err)
		require.EqualValues(t, 0o751, got.Mode)
	})
}

func TestRemovalsAreWrittenBehindAfterACommand(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.behind = true
		var w wire
		a := e.mount(w.faults)
		dir := e.busyDir(a)
		_, err := a.Remove(ctx, &machine.Remove{Dir: dir, Name: "none"})
		require.Error(t, err)
		before := w.commands.Load()
		_, err = a.Remove(ctx, &machine.Remove{Dir: dir, Name: "first0"})
		require.NoError(t, err)
		require.Equal(t, before, w.commands.Load())
	})
}

// The machine is asked for the name, as the directory above has no lease, and knows less than the mount.
func TestLookupShowsWhatWasPromised(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.behind = true
		a := e.mount()
		dir := e.busyDir(a)
		e.mkdirIn(a, dir, "sub")
		got, err := a.Lookup(ctx, &machine.Caller{}, machine.Root, "busy")
		require.NoError(t, err)
		require.EqualValues(t, 3, got.Links)
	})
}

// A lease comes with attributes. Whenever it is asked for, these must not lack what was promised.
func TestLeasesDoNotUndoPromises(t *testing.T) {
	for seed := range uint64(100) {
		bubble(t, func(t *testing.T, e *env) {
			e.behind = true
			pause := randomPauses(seed)
			a := e.mount(func(f *memstore.Faulty) { f.BeforeDo = pause })
			dir := e.mkdirIn(a, machine.Root, "dir")
			const files = 10
			for i := range files {
				_, f := e.createIn(a, dir, fmt.Sprint(i))
				e.done(f)
			}
			time.Sleep(time.Second)
			got, err := a.Attr(ctx, dir)
			require.NoError(t, err)
			require.EqualValues(t, files, got.Size, "seed %d", seed)
		})
	}
}

// randomPauses returns a fault that holds each call up for up to 64 ms, so that some overtake others.
func randomPauses(seed uint64) func(context.Context, []byte, []byte) error {
	var calls atomic.Uint64
	return func(context.Context, []byte, []byte) error {
		time.Sleep(time.Millisecond << rand.New(rand.NewPCG(seed, calls.Add(1))).IntN(7))
		return nil
	}
}
