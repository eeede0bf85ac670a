package cli_test

import (
	"bufio"
	"context"
	"net"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// `systemctl reload` sends SIGHUP whether or not the node has a certificate to reload.
func TestServerSurvivesSIGHUP(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())

	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	// TestMain puts this test binary on the PATH as cairn.
	cmd := exec.CommandContext(ctx, "cairn", "server", "--bootstrap", "--name=a1", "--zone=a", "--dir="+t.TempDir(),
		"--listen="+l.Addr().String(), "--s3=", "--nbd=", "--files=", "--admin=")
	output, err := cmd.StdoutPipe()
	require.NoError(t, err)
	cmd.Stderr = cmd.Stdout
	require.NoError(t, cmd.Start())

	lines := bufio.NewScanner(output)
	await := func(text string) {
		t.Helper()
		for lines.Scan() {
			t.Log(lines.Text())
			if strings.Contains(lines.Text(), text) {
				return
			}
		}
		t.Fatalf("the node ended before it printed %q: %v", text, cmd.Wait())
	}
	await("node a1 is ready")
	for range 2 {
		require.NoError(t, cmd.Process.Signal(syscall.SIGHUP))
		await("nothing to reload")
	}
	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	for lines.Scan() {
		t.Log(lines.Text())
	}
	require.NoError(t, cmd.Wait())
}
