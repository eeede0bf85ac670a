package mount

import (
	"context"
	"errors"
	"fmt"
	"strings"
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

// wire is how a mount is joined to the metadata.
type wire struct {
	noCommands, noQueries atomic.Bool
	commands, queries     atomic.Int64 // that were sent
}

func (w *wire) faults(f *memstore.Faulty) {
	part := func(cut *atomic.Bool, count *atomic.Int64) func(context.Context, []byte, []byte) error {
		return func(context.Context, []byte, []byte) error {
			if count.Add(1); cut.Load() {
				return store.Errorf(store.KindUnavailable, "test", "the wire is cut")
			}
			return nil
		}
	}
	f.BeforeDo, f.BeforeAsk = part(&w.noCommands, &w.commands), part(&w.noQueries, &w.queries)
}

func (w *wire) cut(commands, queries bool) {
	w.noCommands.Store(commands)
	w.noQueries.Store(queries)
}

// tree is a directory with files in it, which a mount has looked at for a while.
func (e *env) tree(fs *FS, files int) (dir machine.Ino) {
	m, err := fs.Make(ctx, &machine.Make{Dir: machine.Root, Name: "dir", Type: machine.TypeDir, Mode: 0o777, Exclusive: true})
	require.NoError(e.t, err)
	for i := range files {
		x := asked(fmt.Sprint(i))
		x.Dir = m.Ino
		_, f, err := fs.Create(ctx, x, 2)
		require.NoError(e.t, err)
		e.write(f, 0, noise(uint64(i), 100))
		e.done(f)
	}
	return m.Ino
}

// look does what `cp -r` does with a directory, through the kernel.
func (e *env) look(fs *FS, dir machine.Ino) (files int) {
	l, err := fs.Entries(ctx, dir, 0, 200, true)
	require.NoError(e.t, err)
	for _, x := range l.List {
		_, err := fs.Lookup(ctx, &machine.Caller{}, machine.Root, "dir")
		require.NoError(e.t, err)
		a, err := fs.Lookup(ctx, &machine.Caller{}, dir, x.Name)
		require.NoError(e.t, err)
		_, err = fs.Xattr(ctx, &machine.Caller{}, a.Ino, "security.capability")
		requireFails(e.t, err, store.KindNotFound, machine.ReasonXattr)
		f, err := fs.Open(ctx, &machine.Caller{}, a.Ino, 0)
		require.NoError(e.t, err)
		require.Len(e.t, e.read(f, 0, 4096), int(a.Size))
		e.done(f)
	}
	_, err = fs.Lookup(ctx, &machine.Caller{}, dir, "none")
	requireFails(e.t, err, store.KindNotFound, machine.ReasonName)
	return len(l.List)
}

// What a mount has a lease on costs nobody anything.
func TestLeasedIsNotAskedFor(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		a, b := e.mount(), e.mount(w.faults)
		dir := e.tree(a, 100)
		for range 4 { // the first may find that the directory was lent to a
			e.look(b, dir)
			time.Sleep(time.Second)
		}
		before, commands := w.queries.Load(), w.commands.Load()
		require.Equal(t, 100, e.look(b, dir))
		require.Equal(t, before, w.queries.Load())
		require.LessOrEqual(t, commands, int64(10), "with few commands")

		time.Sleep(3 * sweepEvery)
		before = w.queries.Load()
		time.Sleep(sweepEvery)
		require.Equal(t, before, w.queries.Load(), "who holds nothing asks nothing")
	})
}

// show has a kernel believe attributes.
func (e *env) show(fs *FS, n machine.Ino) {
	for range provenBy - 1 {
		require.Zero(e.t, fs.Fresh(n, 1))
	}
	require.NotZero(e.t, fs.Fresh(n, 1))
}

// TestKernelsHaveWhatTheyBelieve has threads ask for attributes under a lease. A kernel that was
// told to forget them would go on with old pages, if it had not taken any since the lease began:
// that is sure when one thread has asked again.
func TestKernelsHaveWhatTheyBelieve(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		dir := e.tree(a, 1)
		leased := func() {
			for range 2 * patience {
				_, err := a.Attr(ctx, dir)
				require.NoError(t, err)
				time.Sleep(batchEvery)
			}
		}
		leased()
		for thread := range uint32(10) {
			require.Zero(t, a.Fresh(dir, thread), "each asks once")
			require.Zero(t, a.Fresh(dir, 0), "nobody knows who")
		}
		e.show(a, dir)
		require.NotZero(t, a.Fresh(dir, 2), "it is proven")

		x := asked("by another")
		x.Dir = dir
		_, f, err := b.Create(ctx, x, 2)
		require.NoError(t, err)
		e.done(f)
		leased()
		e.show(a, dir)
	})
}

// A name that is too long is refused as such, also where all names are known.
func TestLongNameInKnownDirectory(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount()
		dir := e.tree(a, 1)
		time.Sleep(time.Second)
		_, err := a.Lookup(ctx, &machine.Caller{}, dir, strings.Repeat("x", machine.MaxName+1))
		requireFails(t, err, store.KindTooLarge, machine.ReasonLong)
	})
}

// An answer that comes after a change, and was made before it, is not remembered.
func TestLateAnswersAreForgotten(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var slow atomic.Bool
		a := e.mount(func(f *memstore.Faulty) {
			f.AfterAsk = func(context.Context, []byte, []byte) error {
				if slow.Swap(false) {
					time.Sleep(time.Millisecond)
				}
				return nil
			}
		})
		f := e.create(a, "f", 0)
		for i := range 5 {
			_, err := a.Attr(ctx, f.n.no)
			require.NoError(t, err)
			time.Sleep(time.Second)
			require.NoError(t, f.Allocate(ctx, 0, int64(i+1), 0)) // whose reply has no attributes
		}
		slow.Store(true)
		done := make(chan struct{})
		go func() {
			defer close(done)
			_, err := a.Attr(ctx, f.n.no)
			require.NoError(t, err)
		}()
		synctest.Wait()
		require.NoError(t, f.Allocate(ctx, 0, 10, 0))
		<-done
		x, err := a.Attr(ctx, f.n.no)
		require.NoError(t, err)
		require.Equal(t, uint64(10), x.Size)
		e.done(f)
	})
}

// A directory that was looked at is emptied by another mount, which waits once.
func TestOneRecallForADirectory(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		dir := e.tree(a, 100)
		for range 3 {
			e.look(b, dir)
			time.Sleep(time.Second)
		}
		began := time.Now()
		for i := range 100 {
			_, err := a.Remove(ctx, &machine.Remove{Dir: dir, Name: fmt.Sprint(i)})
			require.NoError(t, err)
			_, err = b.Lookup(ctx, &machine.Caller{}, dir, fmt.Sprint(i))
			requireFails(t, err, store.KindNotFound, machine.ReasonName)
		}
		require.Less(t, time.Since(began), 2*time.Second)
	})
}

// known has a mount remember the attributes of an inode.
func (e *env) known(fs *FS, n machine.Ino) {
	for range 5 {
		_, err := fs.Attr(ctx, n)
		require.NoError(e.t, err)
		time.Sleep(time.Second)
	}
}

// Who changes what others remember, or waits for a lock of theirs, does so for milliseconds.
func TestNoticesComeAtOnce(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		f, g := e.create(a, "f", 0), e.create(b, "f", 0)
		for i := range 5 {
			e.known(b, f.n.no)
			began := time.Now()
			_, err := a.SetAttr(ctx, &machine.SetAttr{Ino: f.n.no, Set: machine.SetMode, Mode: uint16(0o600 + i)})
			require.NoError(t, err)
			require.LessOrEqual(t, time.Since(began), 2*time.Duration(firstPause))
			time.Sleep(10 * time.Second) // it may have leases again then
		}

		l := flock(f.n.no, 1, true)
		require.NoError(t, a.SetLock(ctx, l))
		var released time.Time
		time.AfterFunc(2*time.Second, func() {
			released = time.Now()
			require.NoError(t, a.SetLock(ctx, unlocked(l)))
		})
		require.NoError(t, b.SetLock(ctx, l))
		require.LessOrEqual(t, time.Since(released), 2*time.Duration(firstPause))
		e.done(f)
		e.done(g)
	})
}

// An answer that says nothing is about the time at which it was asked for. One that is late may
// lack a recall, and others do not wait for this mount until it has come.
func TestLateNoticesVouchForThePast(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var late atomic.Bool
		a, b := e.mount(), e.mount(func(f *memstore.Faulty) {
			f.AfterAsk = func(context.Context, []byte, []byte) error {
				if late.Load() {
					time.Sleep(14 * time.Second)
				}
				return nil
			}
		})
		f := e.create(a, "f", 0)
		e.known(b, f.n.no)
		late.Store(true)
		time.Sleep(store.Patience) // it is answered that there is nothing
		_, err := a.SetAttr(ctx, &machine.SetAttr{Ino: f.n.no, Set: machine.SetMode, Mode: 0o600})
		require.NoError(t, err)
		x, err := b.Attr(ctx, f.n.no)
		require.NoError(t, err)
		require.Equal(t, uint16(0o600), x.Mode)
		late.Store(false)
		e.done(f)
	})
}

func TestLeasesAreTrustedFromWhenNoticesWereAskedFor(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var delay atomic.Int64
		a, b := e.mount(), e.mount(func(f *memstore.Faulty) {
			f.AfterAsk = func(context.Context, []byte, []byte) error {
				time.Sleep(time.Duration(delay.Load()))
				return nil
			}
		})
		f := e.create(a, "f", 0)
		e.known(b, f.n.no)
		require.True(t, b.leases.trusted())
		delay.Store(int64(b.cfg.Lease / 2))
		time.Sleep(b.cfg.Lease * 5 / 6) // one reply has come, and the next has not
		require.False(t, b.leases.trusted())
		delay.Store(0)
		e.done(f)
	})
}

// A mount that does not hear of recalls, or cannot renew its session, stops using what it
// knows before others may change that.
func TestCutOffMountsDoNotGuess(t *testing.T) {
	for name, cut := range map[string][2]bool{"no commands": {true, false}, "no queries": {false, true}, "nothing": {true, true}} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, e *env) {
				var w wire
				a, b := e.mount(), e.mount(w.faults)
				defer w.cut(false, false)
				f, lock := e.create(a, "f", 0), e.create(b, "lock", 0)
				require.NoError(t, b.SetLock(ctx, flock(lock.n.no, 1, false)))
				for range 5 {
					_, err := b.Attr(ctx, f.n.no)
					require.NoError(t, err)
					time.Sleep(time.Second)
				}
				w.cut(cut[0], cut[1])
				time.Sleep(store.Patience) // the question that is under way would still be answered
				mode := func() (uint16, error) {
					limited, cancel := context.WithTimeout(ctx, 10*time.Millisecond)
					defer cancel()
					x, err := b.Attr(limited, f.n.no)
					if err != nil {
						require.True(t, errors.Is(err, context.DeadlineExceeded), "%v", err)
						return 0, err
					}
					return x.Mode, nil
				}
				got, err := mode()
				require.NoError(t, err, "it knows that still")
				require.Equal(t, uint16(0o666), got)
				if cut[0] { // the session ends for its lock, and the lease with it
					mine := e.create(a, "lock", 0)
					x := flock(mine.n.no, 2, true)
					require.NoError(t, a.SetLock(ctx, x))
					require.NoError(t, a.SetLock(ctx, unlocked(x)))
					e.done(mine)
				}
				_, err = a.SetAttr(ctx, &machine.SetAttr{Ino: f.n.no, Set: machine.SetMode, Mode: 0o600})
				require.NoError(t, err)
				if got, err := mode(); err == nil {
					require.Equal(t, uint16(0o600), got)
				}
				e.done(f)
				require.NoError(t, lock.Close())
			})
		})
	}
}

// Who reads files in the order of their making finds the next ones here.
func TestNextFilesAreReadAhead(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		dir, b := e.tree(e.mount(), 6), e.mount(w.faults)
		l, err := b.Entries(ctx, dir, 0, 100, true)
		require.NoError(t, err)
		_, err = b.Attr(ctx, l.List[0].Ino)
		require.NoError(t, err)
		time.Sleep(time.Second) // they are leased then
		for i, x := range l.List {
			synctest.Wait()
			asked := w.queries.Load()
			f, err := b.Open(ctx, &machine.Caller{}, x.Ino, unix.O_RDONLY)
			require.NoError(t, err)
			require.Equal(t, noise(uint64(i), 100), e.read(f, 0, 200))
			if i > 1 {
				require.Equal(t, asked, w.queries.Load())
			}
			e.done(f)
		}
	})
}
