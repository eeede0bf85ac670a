package fusefs

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// TestKernelsForgetBeforeAChange has a kernel remember attributes and pages under leases, and
// changes them through another.
func TestKernelsForgetBeforeAChange(t *testing.T) {
	const files = 10
	fs := newEngines(t, 2)
	here, there := mounted(t, fs[0]), mounted(t, fs[1])
	name := func(mount string, i int) string { return filepath.Join(mount, fmt.Sprint(i), "f") }
	var open [files]*os.File
	for i := range files {
		require.NoError(t, os.Mkdir(filepath.Dir(name(here, i)), 0o755))
		require.NoError(t, os.WriteFile(name(here, i), []byte("before"), 0o600))
		f, err := os.Open(name(there, i))
		require.NoError(t, err)
		defer f.Close()
		open[i] = f
	}
	content := func(f *os.File) string {
		b := make([]byte, 10)
		n, _ := f.ReadAt(b, 0)
		return string(b[:n])
	}
	for i, f := range open {
		s, err := f.Stat()
		require.NoError(t, err)
		n := machine.Ino(s.Sys().(*syscall.Stat_t).Ino)
		require.Eventually(t, func() bool {
			_, err := f.Stat()
			return err == nil && readFile(t, name(there, i)) == "before" && fs[1].Fresh(n, 1) > 0
		}, time.Minute, time.Millisecond)
	}
	for i, f := range open {
		require.Equal(t, "before", content(f))
		_, err := f.Stat()
		require.NoError(t, err)
		require.NoError(t, os.Chmod(name(here, i), 0o640))
		s, err := f.Stat()
		require.NoError(t, err)
		require.Equal(t, os.FileMode(0o640), s.Mode())
		w, err := os.OpenFile(name(here, i), os.O_WRONLY, 0)
		require.NoError(t, err)
		_, err = w.WriteString("behind")
		require.NoError(t, err)
		require.NoError(t, w.Close())
		require.Equal(t, "behind", content(f))
		require.Equal(t, "behind", readFile(t, name(there, i)))
	}
}
