package diskcache

import (
	"bytes"
	"context"
	"crypto/rand"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// env is a store that counts its reads, and a directory for caches of it.
type env struct {
	store.Store
	t    *testing.T
	dir  string
	gets atomic.Int64
	data map[store.Ref][]byte
}

const limit = 32 << 20

func newEnv(t *testing.T) *env {
	arena.CheckLeaks(t)
	return &env{Store: memstore.New(fsm.New()), t: t, dir: filepath.Join(t.TempDir(), "cache"), data: map[store.Ref][]byte{}}
}

func (e *env) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	e.gets.Add(1)
	time.Sleep(time.Millisecond)
	return e.Store.Get(ctx, ref, off, n)
}

func (e *env) open() *Cache {
	c, err := Open(e, e.dir, limit, slog.New(slog.DiscardHandler))
	require.NoError(e.t, err)
	e.t.Cleanup(func() { require.NoError(e.t, c.Close()) })
	return c
}

func (e *env) blob(n int) store.Ref {
	data := make([]byte, n)
	rand.Read(data)
	p, err := e.Put(e.t.Context(), store.Owner{NS: store.MakeNS(store.KindFile, 1), Key: []byte("k")}, store.ClassStandard, data)
	require.NoError(e.t, err)
	e.data[p.Ref] = data
	return p.Ref
}

// read checks a range, and returns how often the store was asked for it.
func (e *env) read(c *Cache, ref store.Ref, off, n int) int {
	before := e.gets.Load()
	b, err := c.Get(context.Background(), ref, off, n)
	if assert.NoError(e.t, err) {
		assert.True(e.t, bytes.Equal(e.data[ref][off:off+n], bytes.Join(b.Parts(), nil)), "%d+%d", off, n)
		b.Release()
	}
	return int(e.gets.Load() - before)
}

func (e *env) path(ref store.Ref) string { return filepath.Join(e.dir, unit{ref, 0}.name()) }

func TestEachUnitIsFetchedOnce(t *testing.T) {
	e := newEnv(t)
	const size = 2*unitSize + blockSize + 7
	ref := e.blob(size)
	edges := []int{0, 1, blockSize, unitSize - 1, unitSize, unitSize + 1, 2 * unitSize, size - 7, size - 1, size}
	for range 2 { // as two processes
		c := e.open()
		for i, from := range edges {
			for _, to := range edges[i+1:] {
				e.read(c, ref, from, to-from)
			}
		}
	}
	require.EqualValues(t, 3, e.gets.Load())
	_, err := e.open().Get(t.Context(), ref, size-1, 2)
	require.Equal(t, store.KindInvalid, store.KindOf(err))
}

func TestReadersShareAFetch(t *testing.T) {
	e := newEnv(t)
	c, ref := e.open(), e.blob(unitSize)
	synctest.Test(t, func(*testing.T) {
		var readers sync.WaitGroup
		for i := range 8 {
			readers.Go(func() { e.read(c, ref, i*blockSize, 100) })
		}
		readers.Wait()
	})
	require.EqualValues(t, 1, e.gets.Load())
}

func TestDamageIsFetchedAgain(t *testing.T) {
	e := newEnv(t)
	const size = 3 * blockSize
	c, ref, other := e.open(), e.blob(size), e.blob(size)
	e.read(c, ref, 0, size)
	e.read(c, other, 0, size)
	others, err := os.ReadFile(e.path(other))
	require.NoError(t, err)
	for name, damage := range map[string]func([]byte) []byte{
		"a bit":        func(b []byte) []byte { b[blockSize+5] ^= 1; return b },
		"torn":         func(b []byte) []byte { return b[:size] },
		"zeroes":       func(b []byte) []byte { clear(b); return b },
		"another file": func([]byte) []byte { return others },
	} {
		b, err := os.ReadFile(e.path(ref))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(e.path(ref), damage(b), 0o600))
		require.Equal(t, 1, e.read(c, ref, blockSize, 10), name)
		require.Zero(t, e.read(c, ref, 0, size), name)
	}
	require.NoError(t, os.RemoveAll(e.dir))
	require.Equal(t, 1, e.read(c, ref, 0, size), "reads go on without a directory")
}

func TestLeastRecentlyUsedIsEvicted(t *testing.T) {
	e := newEnv(t)
	c, hot, cold := e.open(), e.blob(unitSize), e.blob(unitSize)
	for i, ref := range []store.Ref{hot, cold} {
		e.read(c, ref, 0, 1)
		require.NoError(t, os.Chtimes(e.path(ref), time.Time{}, time.Unix(int64(1+i), 0)))
	}
	e.read(c, hot, 0, 1)
	for range limit/unitSize + 8 {
		ref := e.blob(unitSize)
		e.read(c, ref, 0, 1)
		require.NoError(t, os.Chtimes(e.path(ref), time.Time{}, time.Now().Add(-time.Hour)))
		files, err := os.ReadDir(e.dir)
		require.NoError(t, err)
		require.Less(t, len(files), limit/unitSize)
	}
	require.FileExists(t, e.path(hot))
	require.NoFileExists(t, e.path(cold))
}

func TestDirectoryMustBePrivate(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Chmod(dir, 0o755))
	_, err := Open(nil, dir, limit, nil)
	require.ErrorContains(t, err, "other users")
}
