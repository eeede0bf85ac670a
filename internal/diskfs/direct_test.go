package diskfs_test

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/diskfs"
)

func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{byte(n)}).Read(b)
	return b
}

func mountMemory(t *testing.T, kind, options string) string {
	if os.Geteuid() != 0 {
		t.Skip("mounting needs root")
	}
	dir := t.TempDir()
	require.NoError(t, syscall.Mount(kind, dir, kind, 0, options))
	t.Cleanup(func() { require.NoError(t, syscall.Unmount(dir, 0)) })
	return dir
}

func TestBulkAtAnyAlignment(t *testing.T) {
	for name, dir := range map[string]func(*testing.T) string{
		"disk":          (*testing.T).TempDir,
		"no direct I/O": func(t *testing.T) string { return mountMemory(t, "ramfs", "") },
	} {
		t.Run(name, func(t *testing.T) {
			f, err := diskfs.OS(dir(t)).Create("file")
			require.NoError(t, err)
			defer f.Close()
			var all []byte
			for _, n := range []int{256 << 10, 1, 256<<10 - 1, 4<<20 + 4095, 70, 9<<20 + 5, 300 << 10} {
				b, off := randomBytes(n), int64(len(all))
				require.NoError(t, diskfs.WriteBulk(f, [][]byte{b[:n/7], nil, b[n/7:]}, off))
				got, err := diskfs.ReadBulk(f, off, n)
				require.NoError(t, err)
				require.True(t, bytes.Equal(b, got), "%d bytes at %d", n, off)
				arena.Put(got)
				all = append(all, b...)
			}
			got := make([]byte, len(all)+1)
			n, err := f.ReadAt(got, 0)
			require.ErrorIs(t, err, io.EOF)
			require.True(t, bytes.Equal(all, got[:n]))
			got, err = diskfs.ReadBulk(f, int64(len(all))-1<<20, 1<<20+1)
			require.ErrorIs(t, err, io.EOF)
			arena.Put(got)
		})
	}
}

func TestBulkWriteReportsAFullDisk(t *testing.T) {
	f, err := diskfs.OS(mountMemory(t, "tmpfs", "size=1m")).Create("file")
	require.NoError(t, err)
	defer f.Close()
	err = diskfs.WriteBulk(f, [][]byte{randomBytes(2 << 20)}, 100)
	require.True(t, diskfs.Full(err), "%v", err)
}

func TestBulkReadReportsABadSector(t *testing.T) {
	d := &device{image: make([]byte, 64<<20)}
	f, err := diskfs.OS(d.mount(t)).Create("file")
	require.NoError(t, err)
	defer f.Close()
	mark := []byte("the sector with this text cannot be read")
	body := slices.Concat(randomBytes(1<<20), mark, randomBytes(2<<20))
	require.NoError(t, diskfs.WriteBulk(f, [][]byte{body}, 0))
	require.NoError(t, f.Sync())
	d.mu.Lock()
	d.bad = mark
	d.mu.Unlock()

	got, err := diskfs.ReadBulk(f, 5, 1<<20-5)
	require.NoError(t, err)
	require.True(t, bytes.Equal(body[5:1<<20], got))
	arena.Put(got)
	got, err = diskfs.ReadBulk(f, 5, 2<<20)
	require.ErrorIs(t, err, syscall.EIO, "the write has left nothing in the cache")
	arena.Put(got)
}
