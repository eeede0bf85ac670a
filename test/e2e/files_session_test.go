package e2e

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// sleeper is a process of its own: were its file open in ours, each child that another test
// starts would wait for the paused mount.
const sleeper = `
cd "$0" && exec 3>>f && flock 3 && echo locked
read _
echo late | dd conv=fsync status=none >&3 2>/dev/null || echo fenced
exec 3>&-
cat f
echo awake >g && mv g h && flock f sync h . && echo done`

// A mount is silent until another has taken its lock. What it then writes under that lock is
// refused, and all else goes on in a new session.
func testMountOutlivesSession(t *testing.T, c *testproc.Cluster, here, there string) {
	m, err := c.Mount(t.Context(), filesystem, t.TempDir())
	require.NoError(t, err)
	defer m.Unmount()
	defer time.AfterFunc(3*time.Minute, m.Kill).Stop() // nothing else ends a call that hangs
	sh := exec.Command("sh", "-c", sleeper, filepath.Join(m.Dir, filepath.Base(here)))
	wake, err := sh.StdinPipe()
	require.NoError(t, err)
	pipe, err := sh.StdoutPipe()
	require.NoError(t, err)
	sh.Stderr = sh.Stdout
	require.NoError(t, sh.Start())
	out := bufio.NewReader(pipe)
	line, _ := out.ReadString('\n')
	require.Equal(t, "locked\n", line)

	require.NoError(t, m.Pause())
	f := filepath.Join(there, "f")
	require.NoError(t, exec.Command("flock", f, "sh", "-c", `echo taken >>"$0"`, f).Run())
	require.NoError(t, m.Resume())
	require.NoError(t, wake.Close())

	rest, _ := io.ReadAll(out)
	require.Equal(t, "fenced\ntaken\ndone\n", string(rest))
	require.NoError(t, sh.Wait())
	for name, want := range map[string]string{"f": "taken\n", "h": "awake\n"} {
		got, err := os.ReadFile(filepath.Join(there, name))
		require.NoError(t, err)
		require.Equal(t, want, string(got))
	}
}
