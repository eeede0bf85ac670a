package e2e

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMountedBucket has `cairn mount` and the aws command line work on the same bucket.
func TestMountedBucket(t *testing.T) {
	if _, err := os.Stat("/dev/fuse"); err != nil || os.Geteuid() != 0 {
		t.Skip("mounting needs root and /dev/fuse")
	}
	c := startCluster(t, chaosOptions())
	aws := newAWS(t, c, "c1")
	aws.run(t, "s3", "mb", "s3://photos")
	dir, up, down := mountAt(t, c, "s3://photos/2026", t.TempDir()), t.TempDir(), t.TempDir()
	makeTree(t, up)
	program(t, "cp", "-a", up+"/.", dir)
	aws.s3(t, "sync", "s3://photos/2026", down)
	requireSame(t, up, down)

	writeFile(t, filepath.Join(down, "dir/new"), 5<<20)
	aws.s3(t, "sync", down, "s3://photos/2026")
	other := mountAt(t, c, "s3://photos", t.TempDir(), "--read-only")
	requireSame(t, down, filepath.Join(other, "2026"))
	require.Error(t, os.Remove(filepath.Join(other, "2026/one")))

	require.NoError(t, os.Rename(filepath.Join(dir, "dir"), filepath.Join(dir, "moved")))
	require.NoError(t, os.Rename(filepath.Join(down, "dir"), filepath.Join(down, "moved")))
	back := t.TempDir()
	aws.s3(t, "sync", "s3://photos/2026", back)
	requireSame(t, down, back)

	// A crash of the mount's process keeps open directories, and fails open files.
	cwd, err := os.OpenRoot(filepath.Join(dir, "moved"))
	require.NoError(t, err)
	defer cwd.Close()
	for range 2 {
		unsaved, err := cwd.Create("unsaved")
		require.NoError(t, err)
		_, err = unsaved.WriteString("lost")
		require.NoError(t, err)
		crashMount(t, dir, syscall.SIGKILL)
		require.ErrorIs(t, unsaved.Close(), syscall.EIO)
		require.NoError(t, cwd.WriteFile("unsaved", []byte("again"), 0o644))
		require.NoError(t, cwd.Remove("unsaved"))
	}
	requireSame(t, down, dir)
}
