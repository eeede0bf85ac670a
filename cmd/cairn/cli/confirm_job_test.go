package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// The commands run in the foreground of their controlling terminal. TestMain has put cairn into the PATH.
func TestScriptsOnATerminalAreNotAsked(t *testing.T) {
	shell, err := exec.LookPath("sh")
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, os.Symlink(shell, filepath.Join(dir, "sudo")))
	const (
		command  = "cairn --admin $API volume delete db"
		launched = "./sudo -c '" + command + "; exit'"
		prompt   = "set -m; " // job control, as at a prompt
	)
	for script, asked := range map[string]bool{command: false, launched: false, prompt + command: true, prompt + launched: true} {
		calls := make(chan string, 100)
		master, terminal := openTerminal(t)
		_, err := master.WriteString("y\n")
		require.NoError(t, err)
		c := exec.CommandContext(t.Context(), shell, "-c", script+"; exit")
		c.Dir = dir
		c.Env = append(os.Environ(), "API="+deletionAPI(t, calls))
		c.Stdin = terminal
		c.Stdout = terminal
		c.Stderr = terminal
		c.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
		require.NoError(t, c.Run(), script)
		require.Equal(t, asked, <-calls == "GET /v1/volumes/db", script)
	}
}
