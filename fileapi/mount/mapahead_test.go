package mount

import (
	"context"
	"slices"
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

// leasedFiles lists a directory and waits for the leases on its files.
func (e *env) leasedFiles(fs *FS, dir machine.Ino) []machine.Entry {
	l, err := fs.Entries(ctx, dir, 0, 1000, true)
	require.NoError(e.t, err)
	_, err = fs.Attr(ctx, l.List[0].Ino)
	require.NoError(e.t, err)
	time.Sleep(time.Second)
	return l.List
}

func (e *env) readWhole(fs *FS, n machine.Ino) []byte {
	f, err := fs.Open(ctx, &machine.Caller{}, n, unix.O_RDONLY)
	require.NoError(e.t, err)
	defer synctest.Wait()
	defer e.done(f)
	return e.read(f, 0, 200)
}

func TestFilesReadInOrderAreMappedTogether(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		dir, b := e.tree(e.mount(), 200), e.mount(w.faults)
		files := e.leasedFiles(b, dir)
		before := w.queries.Load()
		for i, x := range files {
			require.Equal(t, noise(uint64(i), 100), e.readWhole(b, x.Ino))
		}
		require.Less(t, w.queries.Load()-before, int64(10))
	})
}

func TestFilesReadOutOfOrderAreMappedSingly(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		dir, b := e.tree(e.mount(), 200), e.mount()
		files := e.leasedFiles(b, dir)
		for _, i := range []int{100, 10, 150, 40} {
			e.readWhole(b, files[i].Ino)
		}
		b.leases.Lock()
		defer b.leases.Unlock()
		require.Len(t, slices.DeleteFunc(files, func(x machine.Entry) bool { return b.leases.known[x.Ino].maps == nil }), 4)
	})
}

func TestChangeOfAFileThatWasMappedAhead(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		files := e.leasedFiles(b, e.tree(a, 20))
		e.readWhole(b, files[0].Ino)
		e.readWhole(b, files[1].Ino)
		f, err := a.Open(ctx, &machine.Caller{}, files[15].Ino, unix.O_WRONLY)
		require.NoError(t, err)
		e.write(f, 0, noise(99, 100))
		e.done(f)
		require.Equal(t, noise(99, 100), e.readWhole(b, files[15].Ino))
	})
}

func TestRejectedFirstMapsAreNotAskedForAgain(t *testing.T) {
	const queryFirstMaps = 152
	bubble(t, func(t *testing.T, e *env) {
		var rejected atomic.Int64
		dir, b := e.tree(e.mount(), 100), e.mount(func(f *memstore.Faulty) {
			f.BeforeAsk = func(_ context.Context, _, query []byte) error {
				if query[1] != queryFirstMaps {
					return nil
				}
				rejected.Add(1)
				return store.Errorf(store.KindDenied, "test", "rejected")
			}
		})
		for i, x := range e.leasedFiles(b, dir) {
			require.Equal(t, noise(uint64(i), 100), e.readWhole(b, x.Ino))
		}
		require.EqualValues(t, 1, rejected.Load())
	})
}
