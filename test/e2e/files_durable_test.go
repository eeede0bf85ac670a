package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// TestMountDurability checks, through the kernel, that a call that returned 0 is durable. The
// programs are processes of their own: a file open in this one would make its children wait for a
// paused mount.
func TestMountDurability(t *testing.T) {
	needFUSE(t)
	c := startCluster(t, testproc.Options{})
	cairn := newTool(t, c, cairnBinary)
	cairn.env = append(cairn.env, "CAIRN_ADMIN="+c.Node("a1").Dir)
	cairn.run(t, "fs", "create", filesystem)
	there := mountFiles(t, c, t.TempDir())
	sh := func(dir, script string) (string, error) {
		out, err := exec.Command("sh", "-ec", `cd "$0"; `+script, dir).CombinedOutput()
		return strings.TrimSpace(string(out)), err
	}
	must := func(t *testing.T, dir, script string) string {
		t.Helper()
		out, err := sh(dir, script)
		require.NoError(t, err, out)
		return out
	}
	// warm makes a directory, and enough files in it for its delegation.
	const warm = `mkdir %[1]s; cd %[1]s; for i in $(seq 20); do echo first >early$i; sleep 0.05; done; `

	t.Run("Killed", func(t *testing.T) {
		t.Parallel()
		m, err := c.Mount(t.Context(), filesystem, t.TempDir())
		require.NoError(t, err)
		defer m.Unmount()
		must(t, m.Dir, fmt.Sprintf(warm, "killed")+`for i in $(seq 100); do echo $i >job$i; done; mv job100 last; rm early*; kill -9 `+mountPID(t, m.Dir))
		require.Equal(t, "99 100 100", must(t, there, `cd killed; echo $(cat job* | wc -l) $(cat last) $(ls | wc -l)`))
	})

	// The mount is silent with an acknowledged unlink in its queue, until another has its directory.
	t.Run("WriteBehindLoses", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		_, said, err := cairn.try(t, "mount", filesystem, dir, "--strict", "-o", "write-behind")
		require.EqualError(t, err, "exit status 2", said)
		var m struct{ Log string }
		require.NoError(t, json.Unmarshal([]byte(cairn.run(t, "mount", filesystem, dir, "-o", "write-behind", "--json")), &m))
		defer os.Remove(m.Log)
		defer func() { _ = exec.Command("umount", "--lazy", dir).Run() }() // it is gone unless the test failed
		pid := mountPID(t, dir)
		defer func() { _ = exec.Command("kill", "-CONT", pid).Run() }() // likewise

		// The mount must be stopped within the milliseconds in which the unlink is not yet sent.
		name := ""
		for i := 0; name == ""; i++ {
			require.Less(t, i, 10, "no unlink was ever acknowledged before its commit")
			name = fmt.Sprint("lossy", i)
			must(t, dir, fmt.Sprintf(warm, name)+`sync .; exec perl -e 'unlink "early20" or die; kill "STOP", `+pid+`'`)
			_, err := os.Stat(filepath.Join(there, name, "early20"))
			if must(t, "/", "kill -CONT "+pid); err != nil {
				name = ""
			}
		}
		for _, script := range []string{"sync .", "sync .", "sync early20", "mkdir later"} {
			out, err := sh(filepath.Join(dir, name), script)
			require.Error(t, err, script)
			require.Contains(t, out, "Input/output error")
		}
		_, said, err = cairn.try(t, "umount", dir)
		require.EqualError(t, err, "exit status 1", said)
		require.Contains(t, said, "acknowledged operations are lost")
		require.NoDirExists(t, filepath.Join(dir, name), "it is unmounted")
	})
}

// mountPID returns the process of a mount.
func mountPID(t *testing.T, dir string) string {
	var b [20]byte
	n, err := unix.Getxattr(dir, "system.cairn.process", b[:])
	require.NoError(t, err)
	return string(b[:n])
}
