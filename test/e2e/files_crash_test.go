package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// crashMount ends the process that serves a mount, and returns when it is gone.
func crashMount(t *testing.T, dir string, signal syscall.Signal) {
	t.Helper()
	pid, err := strconv.Atoi(mountPID(t, dir))
	require.NoError(t, err)
	require.NoError(t, syscall.Kill(pid, signal))
	require.Eventually(t, func() bool { return syscall.Kill(pid, 0) == syscall.ESRCH }, time.Minute, time.Millisecond)
}

// testMountSurvivesCrashes kills the process of a mount under programs that use it, before and after
// a handover.
func testMountSurvivesCrashes(t *testing.T, c *testproc.Cluster, here, _ string) {
	cairn, dir, reconnect := reconnecting(t, c)
	reconnect()
	defer func() { _ = exec.Command("umount", "--lazy", dir).Run() }() // it is gone unless the test failed
	path := func(name string) string { return filepath.Join(dir, filepath.Base(here), name) }
	cwd, err := os.OpenRoot(path("."))
	require.NoError(t, err)
	defer cwd.Close()
	kept, err := os.Create(path("kept"))
	require.NoError(t, err)
	defer kept.Close()
	require.NoError(t, syscall.Flock(int(kept.Fd()), syscall.LOCK_EX))
	waits := make(chan string, 1)
	go func() {
		out, said, err := (&tool{path: "flock"}).try(t, path("kept"), "echo", "mine")
		waits <- fmt.Sprint(out, said, err)
	}()
	unnamed := openTmpfile(t, path("."), 0, []byte("unnamed"))
	require.NoError(t, unnamed.Sync())
	other, err := os.Open(filepath.Join(here, "kept"))
	require.NoError(t, err)
	defer other.Close()

	for i, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGQUIT, syscall.SIGKILL} { // SIGQUIT exits as a panic does
		_, err = fmt.Fprint(kept, i)
		require.NoError(t, err)
		require.NoError(t, kept.Sync())
		name := fmt.Sprint("unsynced", i)
		require.NoError(t, cwd.WriteFile(name, []byte("old"), 0o644))
		require.NoError(t, cwd.WriteFile(name+"gone", nil, 0o644))
		require.NoError(t, cwd.Remove(name+"gone")) // TestFiles ends when it is freed
		unsynced, err := cwd.OpenFile(name, os.O_RDWR, 0)
		require.NoError(t, err)
		_, err = unsynced.WriteString("new")
		require.NoError(t, err)

		crashMount(t, dir, signal)
		err = unsynced.Close()
		b, _ := os.ReadFile(filepath.Join(here, name))
		if string(b) != "new" { // on a slow host the write may have been committed
			require.ErrorIs(t, err, syscall.EIO)
		}
		seen, err := cwd.ReadFile(name)
		require.NoError(t, err)
		require.Equal(t, string(b), string(seen))
		require.Equal(t, unix.EWOULDBLOCK, unix.Flock(int(other.Fd()), unix.LOCK_EX|unix.LOCK_NB), "the lock is held")
		if i == 1 {
			reconnect()
		}
	}
	require.NoError(t, linkTmpfile(unnamed, path("named")))
	for _, f := range []interface{ Close() error }{unnamed, kept, cwd} {
		require.NoError(t, f.Close())
	}
	if said := <-waits; kernelResends(t) {
		require.Equal(t, "mine\n<nil>", said)
	}
	require.NoError(t, flocked(other, 0, true))
	for name, want := range map[string]string{"kept": "012", "named": "unnamed"} {
		b, err := os.ReadFile(filepath.Join(here, name))
		require.NoError(t, err)
		require.Equal(t, want, string(b))
	}
	cairn.run(t, "umount", dir)
}

// kernelResends reports whether the kernel repeats the requests of a process that died.
func kernelResends(t *testing.T) bool {
	var u unix.Utsname
	require.NoError(t, unix.Uname(&u))
	var major, minor int
	_, err := fmt.Sscanf(unix.ByteSliceToString(u.Release[:]), "%d.%d", &major, &minor)
	require.NoError(t, err)
	return major > 6 || major == 6 && minor >= 9
}
