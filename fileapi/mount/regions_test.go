package mount

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// split gives each region that directories near the root can get a range of its own.
func (e *env) split() machine.Layout {
	c := machine.NewClient(e.mem, e.ns)
	require.NoError(e.t, c.Divide(ctx))
	l, err := c.Layout(ctx)
	require.NoError(e.t, err)
	for i := range machine.Ino(63) {
		e.mem.Split(e.ns, (l.First * (1 + i)).Key())
	}
	return l
}

func (e *env) subdir(fs *FS, dir machine.Ino, name string) machine.Ino {
	a, err := fs.Make(ctx, &machine.Make{Dir: dir, Name: name, Type: machine.TypeDir, Mode: 0o777, Exclusive: true})
	require.NoError(e.t, err)
	return a.Ino
}

// smallFile creates a file, and closes it.
func smallFile(fs *FS, dir machine.Ino, name string) error {
	_, f, err := fs.Create(ctx, &machine.Make{Dir: dir, Name: name, Type: machine.TypeFile, Mode: 0o666, Exclusive: true}, unix.O_WRONLY)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.Write(ctx, []byte(name), 0); err != nil {
		return err
	}
	return f.Flush(ctx, 0)
}

// delegated makes a directory, and works in it until the mount has its delegation.
func (e *env) delegated(fs *FS, name string) machine.Ino {
	dir := e.subdir(fs, machine.Root, name)
	for i := range 4 {
		_, err := fs.Attr(ctx, dir)
		require.NoError(e.t, err)
		require.NoError(e.t, smallFile(fs, dir, fmt.Sprint("early", i)))
		time.Sleep(300 * time.Millisecond)
	}
	return dir
}

func TestDelegatedDirectoriesGetTheRegionsOfOthers(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		l, fs := e.split(), e.mount()
		top := e.delegated(fs, "top")
		before := fs.behind.count()
		for i := range 5 {
			want := l.RegionFor(&machine.Attr{Ino: top, Parent: machine.Root, Links: 2}, fmt.Sprint(i))
			dir := e.subdir(fs, top, fmt.Sprint(i))
			for k := range 2 * firstDirs {
				require.Equal(t, want, l.Region(e.subdir(fs, dir, fmt.Sprint(k))))
			}
		}
		require.EqualValues(t, 5*(1+2*firstDirs), fs.behind.count()-before, "all went through the commit queue")
	})
}

// Programs in different ranges do not wait for each other's commits, and one range's failure is not another's.
func TestCommitsGoToRangesAtOnce(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		const writers, each, latency = 6, 20, 10 * time.Millisecond
		e.split()
		var full atomic.Pointer[machine.Ino]
		fs := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(_ context.Context, key, _ []byte) error {
				time.Sleep(latency)
				if dir := full.Load(); dir != nil && string(key[:5]) == string(dir.Key()[:5]) {
					return &store.Error{Kind: store.KindNoSpace}
				}
				return nil
			}
		})
		var dirs []machine.Ino
		for i := range writers {
			dirs = append(dirs, e.delegated(fs, fmt.Sprint(i)))
		}
		write := func(prefix string) {
			var all sync.WaitGroup
			for i, dir := range dirs {
				all.Go(func() {
					for k := range each {
						assert.Equal(t, i == 0 && full.Load() != nil, smallFile(fs, dir, fmt.Sprint(prefix, k)) != nil)
					}
				})
			}
			all.Wait()
		}
		began := time.Now()
		write("a")
		require.Less(t, time.Since(began), writers*each*latency/2)
		full.Store(&dirs[0])
		write("b")
		full.Store(nil)
		for i, dir := range dirs {
			a, err := e.mount().Attr(ctx, dir)
			require.NoError(t, err)
			require.EqualValues(t, 4+each+min(i, 1)*each, a.Size)
		}
	})
}

// The client retries a query for hours. The commit queue must not wait for one, because recalls wait for the queue.
func TestCommitsContinueWhileTheLayoutIsUnavailable(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		const writers, each = 6, 20
		e.split()
		var unavailable atomic.Bool
		var blocked atomic.Int64
		fs := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(ctx context.Context, _, _ []byte) error {
				return retry.Sleep(ctx, 10*time.Millisecond)
			}
			f.BeforeAsk = func(ctx context.Context, _, query []byte) error {
				if _, kind := machine.OpenMessage(query); kind != machine.QueryLayout || !unavailable.Load() {
					return nil
				}
				blocked.Add(1)
				return retry.Sleep(ctx, time.Minute)
			}
		})
		var dirs []machine.Ino
		for i := range writers {
			dirs = append(dirs, e.delegated(fs, fmt.Sprint(i)))
		}

		unavailable.Store(true)
		began := time.Now()
		var all sync.WaitGroup
		for _, dir := range dirs {
			all.Go(func() {
				for i := range each {
					assert.NoError(t, smallFile(fs, dir, fmt.Sprint(i)))
				}
			})
		}
		all.Wait()
		require.Less(t, time.Since(began), fs.cfg.Lease/3)
		require.EqualValues(t, 1, blocked.Load())
	})
}

// What a mount announces and reaps waits for a range that is away. Its session is renewed all the same.
func TestSessionOutlivesTheOutageOfARange(t *testing.T) {
	for _, announces := range []bool{false, true} {
		bubble(t, func(t *testing.T, e *env) {
			e.split()
			var away atomic.Bool
			fs := e.mount(func(f *memstore.Faulty) {
				f.BeforeDo = func(ctx context.Context, _, cmd []byte) error {
					s, _ := machine.ReadCommand(cmd)
					uses, _, _ := s.Uses()
					for away.Load() && (machine.Reaps(cmd) || len(uses) > 0) {
						if err := retry.Sleep(ctx, time.Second); err != nil {
							return err
						}
					}
					return nil
				}
			})
			if announces {
				defer e.create(fs, "open", 0).Close()
			}
			away.Store(true)
			defer away.Store(false)
			for range 60 {
				time.Sleep(time.Second)
				_, until := fs.session.lease()
				require.True(t, toCome(until), "the lease has run out")
			}
		})
	}
}
