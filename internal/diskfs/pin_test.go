package diskfs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestNothingIsWrittenWhereALockedDirectoryWas(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "disk")
	require.NoError(t, os.Mkdir(dir, 0o700))
	fs := OS(dir)
	lock, err := fs.Lock("lock")
	require.NoError(t, err)
	defer lock.Close()
	require.False(t, Displaced(fs))

	require.NoError(t, os.Rename(dir, dir+".away"))
	require.NoError(t, os.Mkdir(dir, 0o700))
	require.True(t, Displaced(fs))
	_, err = fs.Create("segment")
	require.ErrorContains(t, err, "unmounted")
	require.NoError(t, os.Remove(dir), "it is empty")

	require.NoError(t, os.Rename(dir+".away", dir))
	require.False(t, Displaced(fs))
}

func TestSizeCountsFragments(t *testing.T) {
	total, free := Size(&unix.Statfs_t{Bsize: 1 << 20, Frsize: 4096, Blocks: 100, Bavail: 10})
	require.Equal(t, []int64{100 * 4096, 10 * 4096}, []int64{total, free})
}
