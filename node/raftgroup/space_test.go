package raftgroup

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// The reserve has no length, so a copy of the directory has an empty file in its place.
func TestCopiedReserveGetsItsSpaceBack(t *testing.T) {
	const minFree = 4 << 20
	allocated := func(dir string) int64 {
		newSpace(Options{FS: vfs.Default, Dir: dir, MinFree: minFree})
		var st syscall.Stat_t
		require.NoError(t, syscall.Stat(filepath.Join(dir, reserveName), &st))
		return st.Blocks * 512
	}
	original, copied := t.TempDir(), t.TempDir()
	require.NotZero(t, allocated(original), "TMPDIR must be on a filesystem that supports fallocate")
	require.NoError(t, os.CopyFS(copied, os.DirFS(original)))
	require.GreaterOrEqual(t, allocated(copied), int64(minFree/4))
}
