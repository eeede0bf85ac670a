package diskfs

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// limitDescriptors lowers the limit of the process until the test ends.
func limitDescriptors(t *testing.T, n uint64) {
	var before unix.Rlimit
	require.NoError(t, unix.Getrlimit(unix.RLIMIT_NOFILE, &before))
	require.NoError(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: n, Max: before.Max}))
	t.Cleanup(func() { require.NoError(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &before)) })
}

// createFiles makes synced files, each of which holds its number.
func createFiles(t *testing.T, fs FS, n int) (files []File) {
	for i := range n {
		f, err := fs.Create(fmt.Sprint(i))
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, f.Close()) })
		require.NoError(t, f.WriteVec([][]byte{{byte(i)}}, 0))
		require.NoError(t, f.Sync())
		files = append(files, f)
	}
	return files
}

func TestMoreFilesThanDescriptors(t *testing.T) {
	fs := OS(t.TempDir())
	limitDescriptors(t, 64)
	files := createFiles(t, fs, 150)
	var readers sync.WaitGroup
	for step := range 4 {
		readers.Go(func() {
			for n := range 1000 {
				i, b := n*(2*step+1)%len(files), make([]byte, 1)
				_, err := files[i].ReadAt(b, 0)
				assert.NoError(t, err)
				assert.Equal(t, byte(i), b[0])
			}
		})
	}
	readers.Wait()
	require.LessOrEqual(t, descriptors.open.Len(), 64/cacheShare)
}

func TestSyncAfterAWriteNeedsNoDescriptor(t *testing.T) {
	files := createFiles(t, OS(t.TempDir()), 3)
	require.NoError(t, files[0].WriteVec([][]byte{{9}}, 1))
	limitDescriptors(t, 0)
	descriptors.mu.Lock()
	closeAll(descriptors.evictLocked(0))
	descriptors.mu.Unlock()
	require.NoError(t, files[0].Sync())
	require.NoError(t, files[1].Sync(), "it has not changed")
	_, err := files[2].ReadAt(make([]byte, 1), 0)
	require.True(t, OutOfDescriptors(err), "%v", err)
}

func TestKeptFileOutlivesItsName(t *testing.T) {
	fs := OS(t.TempDir())
	files := createFiles(t, fs, 2)
	require.NoError(t, KeepOpen(files[0]))
	require.NoError(t, fs.Remove("0"))
	for descriptors.shed() > 0 {
	}
	require.NoError(t, files[0].WriteVec([][]byte{{1}}, 0))
}

func TestEvictedFileIsNotConfusedWithAnother(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "disk")
	require.NoError(t, os.Mkdir(dir, 0o700))
	fs := OS(dir)
	lock, err := fs.Lock("lock")
	require.NoError(t, err)
	defer lock.Close()
	files := createFiles(t, fs, 3)
	for descriptors.shed() > 0 {
	}
	require.NoError(t, os.Rename(filepath.Join(dir, "1"), filepath.Join(dir, "0")))
	_, err = files[0].ReadAt(make([]byte, 1), 0)
	require.ErrorIs(t, err, os.ErrNotExist)

	require.NoError(t, os.Rename(dir, dir+".unmounted"))
	_, err = files[2].ReadAt(make([]byte, 1), 0)
	require.True(t, Transient(err), "an unmounted disk is not damaged: %v", err)
}

func TestEvictedFilesAreReadFromAReadOnlyFilesystem(t *testing.T) {
	dir := t.TempDir()
	limitDescriptors(t, 64)
	files := createFiles(t, OS(dir), 50)
	if err := unix.Mount(dir, dir, "", unix.MS_BIND, ""); err != nil {
		t.Skip("mounting needs root:", err)
	}
	t.Cleanup(func() { require.NoError(t, unix.Unmount(dir, unix.MNT_DETACH)) })
	require.NoError(t, unix.Mount("", dir, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, ""))
	require.ErrorIs(t, files[0].WriteVec([][]byte{{0}}, 0), unix.EROFS)
	for i, f := range files {
		b := make([]byte, 1)
		_, err := f.ReadAt(b, 0)
		require.NoError(t, err)
		require.Equal(t, byte(i), b[0])
	}
}
