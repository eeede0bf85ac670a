package console

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

// startServer runs a `cairn server` of one node, whose directory is given as a relative path, and signs in.
func startServer(t *testing.T) *user {
	path, err := binary()
	require.NoError(t, err)
	const anyPort = "127.0.0.1:0"
	cmd := exec.Command(path, "server", "--bootstrap", "--expect", "1", "--name", "a", "--zone", "a", "--dir", "node a",
		"--listen", anyPort, "--s3", anyPort, "--admin", anyPort, "--nbd", anyPort, "--files", anyPort, "--nfs", anyPort)
	cmd.Dir = t.TempDir()
	cmd.Env = []string{"CAIRN_ROOT_ACCESS_KEY=" + rootKey.id, "CAIRN_ROOT_SECRET_KEY=" + rootKey.secret}
	cmd.Stderr = os.Stderr
	require.NoError(t, testproc.Spawn(cmd))
	t.Cleanup(func() {
		require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
		require.NoError(t, cmd.Wait())
	})
	var info *client.ServerInfo
	require.Eventually(t, func() bool {
		info, err = client.ReadServerInfo(filepath.Join(cmd.Dir, "node a"))
		return err == nil && info.S3 != "" && info.NBD != ""
	}, time.Minute, 50*time.Millisecond)
	return signIn(t, info.URL, rootKey)
}

func TestAServersCommandsLeaveOtherClustersAlone(t *testing.T) {
	other := start(t, oneNode...)
	other.root.act(t, "/new/account", "name", "acme")
	own := startServer(t)
	own.act(t, "/new/account", "name", "acme")

	shell := other.shellFor(rootKey) // its CAIRN_ADMIN names the other cluster
	command := own.preview(t, "/accounts/acme/delete").Command
	onOtherHost := regexp.MustCompile(`=/.*/node a`).ReplaceAllLiteralString(command, "="+other.Admin) // where the path leads to the other cluster
	require.NotEqual(t, command, onOtherHost)
	shell(t, onOtherHost+" 2>&1 | grep 'this command is for cluster'")
	shell(t, command)
	require.Contains(t, other.root.see(t, "/accounts").text(), "acme")
	require.NotContains(t, own.see(t, "/accounts").text(), "acme")
}
