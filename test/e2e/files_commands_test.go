package e2e

import (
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

// testMountCommands mounts as people do: the command returns, and a process stays behind it.
func testMountCommands(t *testing.T, c *testproc.Cluster, here, _ string) {
	cairn := newTool(t, c, cairnBinary)
	cairn.env = append(cairn.env, "CAIRN_ADMIN="+c.Node("b1").Dir)
	dir := t.TempDir()
	refused := func(code int, why string, args ...string) {
		t.Helper()
		_, said, err := cairn.try(t, args...)
		require.EqualError(t, err, fmt.Sprintf("exit status %d", code), said)
		require.Contains(t, said, why)
		if _, log, found := strings.Cut(strings.TrimSpace(said), "the log is "); found {
			require.NoError(t, os.Remove(log), "the log is kept")
		}
	}
	refused(4, "see `cairn fs list`", "mount", "other", dir)
	refused(4, "mkdir -p", "mount", filesystem, filepath.Join(dir, "none"))
	refused(5, "would hide", "mount", filesystem, "/etc")
	refused(2, "not a valid mount option", "mount", filesystem, dir, "-o", "ro,colour=red")
	refused(4, "no Cairn filesystem", "umount", dir)

	writeFile(t, filepath.Join(here, "sub", "f"), 10)
	refused(4, "create the directory", "mount", filesystem+":/Commands/none", dir)
	said := cairn.run(t, "mount", filesystem+":/Commands/sub", dir, "-o", "ro,noatime")
	_, log, _ := strings.Cut(strings.TrimSpace(said), "log: ")
	defer os.Remove(log)
	requireSame(t, filepath.Join(here, "sub"), dir)
	require.ErrorContains(t, os.WriteFile(filepath.Join(dir, "g"), nil, 0o600), "read-only")
	refused(5, "is mounted there", "mount", filesystem, dir)
	cairn.run(t, "umount", dir)

	var m struct{ PID int }
	require.NoError(t, json.Unmarshal([]byte(cairn.run(t, "mount", filesystem, dir, "--json")), &m))
	require.FileExists(t, log)
	testMountRefusedToUser(t, c)
	f, err := os.Create(filepath.Join(dir, filepath.Base(here), "f"))
	require.NoError(t, err)
	refused(5, "in use by e2e.test (", "umount", dir)
	_, err = f.WriteString("written")
	require.NoError(t, err)
	require.NoError(t, f.Close())
	cairn.run(t, "umount", dir)
	process, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", m.PID))
	require.Empty(t, process, "it has ended")
	b, err := os.ReadFile(filepath.Join(here, "f"))
	require.NoError(t, err)
	require.Equal(t, "written", string(b))
}

// testMountRefusedToUser mounts as a user other than root, whom fusermount3 refuses.
func testMountRefusedToUser(t *testing.T, c *testproc.Cluster) {
	const nobody = 65534
	home, err := os.MkdirTemp("", "cairn-user-") // others cannot enter t.TempDir
	require.NoError(t, err)
	defer os.RemoveAll(home)
	dir := filepath.Join(home, strings.Repeat("d", 250)) // too long for the name of a log
	require.NoError(t, os.Mkdir(dir, 0o755))
	require.NoError(t, os.Chown(home, nobody, nobody))
	program(t, "install", "--mode=755", cairnBinary, filepath.Join(home, "cairn"))
	program(t, "sh", "-c", `printf '#!/bin/sh\necho too many FUSE filesystems mounted >&2; exit 1\n' >"$0"; chmod 755 "$0"`, filepath.Join(home, "fusermount3"))
	api, err := c.Node("b1").AdminClient()
	require.NoError(t, err)
	fs, err := api.GetFilesystem(t.Context(), filesystem)
	require.NoError(t, err)
	keys, err := c.Keys()
	require.NoError(t, err)

	cmd := exec.CommandContext(t.Context(), filepath.Join(home, "cairn"), "mount", filesystem, dir,
		"--server", strings.Join(fs.Addresses, ","), "--fingerprint", fs.Fingerprint, "--region", fs.Region)
	cmd.Dir = home
	cmd.Env = []string{
		"HOME=" + home, "PATH=" + home, "AWS_EC2_METADATA_DISABLED=true", "AWS_ACCESS_KEY_ID=" + keys.AccessKey, "AWS_SECRET_ACCESS_KEY=" + keys.Secret,
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	said, err := cmd.CombinedOutput()
	require.EqualError(t, err, "exit status 1", "%s", said)
	require.Contains(t, string(said), "too many FUSE filesystems")
	require.Contains(t, string(said), "raise mount_max")
	_, log, _ := strings.Cut(strings.TrimSpace(string(said)), "the log is ")
	kept, err := os.ReadFile(log)
	require.NoError(t, err)
	require.Contains(t, string(kept), "too many FUSE filesystems")
}

// testFilesystemDeleted deletes a filesystem, which nobody can while it is mounted.
func testFilesystemDeleted(t *testing.T, c *testproc.Cluster, _, _ string) {
	const name = "scrap"
	cairn := newTool(t, c, cairnBinary)
	cairn.env = append(cairn.env, "CAIRN_ADMIN="+c.Node("b1").Dir)
	cairn.run(t, "fs", "create", name)
	dir := t.TempDir()
	cairn.run(t, "mount", name, dir)
	makeTree(t, dir)
	_, said, err := cairn.try(t, "fs", "delete", name)
	require.Error(t, err)
	require.Contains(t, said, "unmount it there first")
	cairn.run(t, "umount", dir)
	cairn.run(t, "fs", "delete", name)
	require.Eventually(t, func() bool {
		_, err := c.Node("a1").Cairn(t.Context(), "fs", "create", name)
		return err == nil
	}, time.Minute, 50*time.Millisecond, "its name is free again")
}
