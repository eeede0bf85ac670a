package compaction

import (
	"bytes"
	"cmp"
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// open mounts the filesystem and opens a file, both until the test ends.
func (e *env) open(n machine.Ino, faults *memstore.Faulty) mount.File {
	faults.Store = e.engine
	fs, err := mount.Open(ctx, mount.Config{Store: faults, FS: e.fs.NS, Host: "web2", Logger: discard})
	require.NoError(e.t, err)
	f, err := fs.Open(ctx, &machine.Caller{}, n, unix.O_RDWR)
	require.NoError(e.t, err)
	e.t.Cleanup(func() {
		require.NoError(e.t, f.Close())
		require.NoError(e.t, fs.Close(ctx))
	})
	return f
}

// A mount that has cached a file's map never asks for a blob that compaction has deleted: with a
// disk down, it could not tell that from an outage.
func TestMountsDropCachedMaps(t *testing.T) {
	simulate(t, plain, func(t *testing.T, e *env) {
		n := e.file("f", mib)
		e.truncate(n, 400*kib)
		old, began := e.extents(n)[0].Blob, time.Now()
		f := e.open(n, &memstore.Faulty{BeforeGet: func(_ context.Context, ref store.Ref, _, _ int) error {
			if ref == old && time.Since(began) > 2*restTime {
				t.Error("the mount still reads the old blob")
			}
			return nil
		}})
		for i := range 60 {
			if i == 10 {
				e.start()
			}
			got, off := make([]byte, kib), (60-i)*6*kib
			_, err := f.Read(ctx, got, int64(off))
			require.NoError(t, err)
			require.True(t, bytes.Equal(e.want[n][off:][:kib], got))
			time.Sleep(time.Second)
		}
		e.requireBound(400 * kib)
	})
}

// A mount leaves no orphans: neither copies of ragged chunks that lost against the next write, nor
// blobs that were overwritten before their commit.
func TestRandomWritesThroughAMount(t *testing.T) {
	for name, x := range map[string]struct{ block, writes, perSync int }{"small": {4 * kib, 600, 20}, "large": {256 * kib, 60, 30}} {
		t.Run(name, func(t *testing.T) {
			simulate(t, plain, func(t *testing.T, e *env) {
				const size = 2 * mib
				n := e.file("f", size)
				f := e.open(n, &memstore.Faulty{BeforePut: func(_ context.Context, _ store.Owner, b []byte) error {
					time.Sleep(time.Duration(len(b)) * 10 * time.Nanosecond)
					return nil
				}})
				e.start()
				for i := 1; i <= x.writes; i++ {
					b, off := e.random(x.block), e.rand.IntN(size/x.block)*x.block
					_, err := f.Write(ctx, b, int64(off))
					require.NoError(t, err)
					if e.expect(n, off, b); i%x.perSync == 0 {
						require.NoError(t, f.Sync(ctx))
					}
				}
				time.Sleep(restTime)
				require.Zero(t, e.engine.Stats().Fresh)
				e.requireBound(size)
				e.check()
			})
		})
	}
}

// An unmount in the middle of the upload of a ragged chunk leaves no orphan.
func TestUnmountDuringAnUpload(t *testing.T) {
	simulate(t, plain, func(t *testing.T, e *env) {
		n := e.file("f", mib)
		uploading := make(chan struct{}, 1)
		fs, err := mount.Open(ctx, mount.Config{FS: e.fs.NS, Host: "web2", Logger: discard, Store: slowPuts{e.engine, uploading}})
		require.NoError(t, err)
		f, err := fs.Open(ctx, &machine.Caller{}, n, unix.O_RDWR)
		require.NoError(t, err)
		for i := range 2 * machine.FewExtents {
			_, err := f.Write(ctx, []byte{1}, int64(i)*4*kib)
			require.NoError(t, err)
		}
		require.NoError(t, f.Sync(ctx))
		<-uploading
		require.NoError(t, f.Close())
		require.NoError(t, fs.Close(ctx))
		require.Equal(t, mib, e.kept())
	})
}

// slowPuts acknowledges a blob a second after it has stored it.
type slowPuts struct {
	store.Store
	stored chan<- struct{}
}

func (s slowPuts) Put(ctx context.Context, o store.Owner, c store.Class, b []byte) (store.Placed, error) {
	p, err := s.Store.Put(ctx, o, c, b)
	s.stored <- struct{}{}
	time.Sleep(time.Second)
	return p, cmp.Or(err, ctx.Err())
}
