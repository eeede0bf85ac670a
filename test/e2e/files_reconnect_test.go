package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// reconnecting returns a directory and a command that mounts the filesystem there, or replaces the
// process of the mount, as an upgrade does.
func reconnecting(t *testing.T, c *testproc.Cluster) (cairn *tool, dir string, reconnect func() (pid int)) {
	cairn, dir = newTool(t, c, cairnBinary), t.TempDir()
	cairn.env = append(cairn.env, "CAIRN_ADMIN="+c.Node("b1").Dir)
	return cairn, dir, func() int {
		t.Helper()
		var m struct {
			PID int
			Log string
		}
		require.NoError(t, json.Unmarshal([]byte(cairn.run(t, "mount", filesystem, dir, "--reconnect", "--json")), &m))
		t.Cleanup(func() { os.Remove(m.Log) })
		return m.PID
	}
}

// testUpgrades replaces the process of one of three mounts again and again, while programs work on
// all. No call fails, and what they find is what one machine would have shown.
func testUpgrades(t *testing.T, c *testproc.Cluster, here, there string) {
	cairn, dir, reconnect := reconnecting(t, c)
	reconnect()
	t.Cleanup(func() { require.NoError(t, exec.Command(cairn.path, "umount", dir).Run()) })
	l := newFileLoad(t, 1, []string{filepath.Join(dir, filepath.Base(here)), here, there})
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		l.run(ctx)
	}()
	for range 10 {
		time.Sleep(500 * time.Millisecond)
		reconnect()
	}
	stop()
	<-ended
	l.readAll(t.Context())
	require.Empty(t, l.trouble())
}

// testMountReconnects replaces the process of a mount while a file is open, a lock is held, and a
// program waits for that.
func testMountReconnects(t *testing.T, c *testproc.Cluster, here, _ string) {
	cairn, dir, reconnect := reconnecting(t, c)
	ended := func(pid int) bool { return syscall.Kill(pid, 0) == syscall.ESRCH }

	first := reconnect() // nothing is mounted
	name := filepath.Join(dir, filepath.Base(here), "f")
	f, err := os.Create(name)
	require.NoError(t, err)
	defer f.Close()
	_, err = f.WriteString("one ")
	require.NoError(t, err)
	require.NoError(t, syscall.Flock(int(f.Fd()), syscall.LOCK_EX))
	waits := make(chan string, 1)
	go func() {
		out, said, err := (&tool{path: "flock"}).try(t, name, "echo", "mine")
		waits <- fmt.Sprint(out, said, err)
	}()
	time.Sleep(time.Second)

	second := reconnect()
	require.NotEqual(t, first, second)
	require.Eventually(t, func() bool { return ended(first) }, time.Minute, 10*time.Millisecond)
	_, err = f.WriteString("two")
	require.NoError(t, err)
	select {
	case said := <-waits:
		t.Fatal("it did not wait: ", said)
	case <-time.After(time.Second):
	}
	require.NoError(t, f.Close())
	require.Equal(t, "mine\n<nil>", <-waits)
	b, err := os.ReadFile(filepath.Join(here, "f"))
	require.NoError(t, err)
	require.Equal(t, "one two", string(b))

	for why, args := range map[string][]string{
		"another directory": {filesystem + ":/" + filepath.Base(here), dir},
		"other options":     {filesystem, dir, "--read-only"},
	} {
		_, said, err := cairn.try(t, append([]string{"mount", "--reconnect"}, args...)...)
		require.EqualError(t, err, "exit status 5", said)
		require.Contains(t, said, why)
	}
	require.False(t, ended(second))

	require.NoError(t, syscall.Kill(second, syscall.SIGKILL))
	require.Eventually(t, func() bool { return ended(second) }, time.Minute, 10*time.Millisecond)
	reconnect() // from the process that the supervisor has started
	require.FileExists(t, name)
	require.True(t, strings.HasPrefix(cairn.run(t, "umount", dir), "unmounted"))
}
