package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

func openTmpfile(t *testing.T, dir string, flags int, content []byte) *os.File {
	t.Helper()
	f, err := os.OpenFile(dir, unix.O_TMPFILE|os.O_RDWR|flags, 0o600)
	require.NoError(t, err)
	t.Cleanup(func() { f.Close() })
	_, err = f.Write(content)
	require.NoError(t, err)
	return f
}

func linkTmpfile(f *os.File, name string) error {
	return unix.Linkat(unix.AT_FDCWD, fmt.Sprint("/proc/self/fd/", f.Fd()), unix.AT_FDCWD, name, unix.AT_SYMLINK_FOLLOW)
}

// testTmpfile leaves files without a name behind. TestFiles ends when they are freed.
func testTmpfile(t *testing.T, _ *testproc.Cluster, here, there string) {
	content := random(1, 100<<10)
	byProc, byFD, never := openTmpfile(t, here, 0, content), openTmpfile(t, here, 0, content), openTmpfile(t, here, os.O_EXCL, content)
	var s unix.Stat_t
	require.NoError(t, unix.Fstat(int(byProc.Fd()), &s))
	require.Equal(t, []any{0, len(content), unix.S_IFREG | 0o600}, []any{int(s.Nlink), int(s.Size), int(s.Mode)})
	names, err := os.ReadDir(there)
	require.NoError(t, err)
	require.Empty(t, names)

	require.ErrorIs(t, linkTmpfile(never, filepath.Join(here, "never")), unix.ENOENT)
	require.NoError(t, linkTmpfile(byProc, filepath.Join(here, "proc")))
	require.ErrorIs(t, linkTmpfile(byFD, filepath.Join(here, "proc")), unix.EEXIST)
	require.NoError(t, unix.Linkat(int(byFD.Fd()), "", unix.AT_FDCWD, filepath.Join(here, "fd"), unix.AT_EMPTY_PATH))
	require.NoError(t, linkTmpfile(byFD, filepath.Join(here, "again")))
	require.NoError(t, unix.Fstat(int(byFD.Fd()), &s))
	require.EqualValues(t, 2, s.Nlink)
	for _, name := range []string{"proc", "fd", "again"} {
		b, err := os.ReadFile(filepath.Join(there, name))
		require.NoError(t, err)
		require.Equal(t, content, b)
	}
}
