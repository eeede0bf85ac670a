package kubernetes

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// isolatedVariable is set in the copy of the test binary that has its own namespaces.
const isolatedVariable = "TEST_CAIRN_KUBERNETES_ISOLATED"

func TestMain(m *testing.M) {
	if os.Getenv("TEST_CAIRN_ALL") == "" || os.Getenv(isolatedVariable) != "" {
		os.Exit(m.Run())
	}
	err := runIsolated()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		os.Exit(exit.ExitCode())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "these tests need root, for a network namespace:", err)
		os.Exit(1)
	}
}

// runIsolated runs the test binary again in new mount and network namespaces.
func runIsolated() error {
	runtime.LockOSThread() // Pdeathsig is sent when the starting thread ends
	script := `ip link set lo up && ip address add ` + apiHost + ` dev lo && exec "$@"`
	cmd := exec.Command("sh", append([]string{"-c", script, "sh"}, os.Args...)...)
	cmd.Env = append(os.Environ(), isolatedVariable+"=1")
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	return cmd.Run()
}

// needTools skips the test outside `make test-all`.
func needTools(t *testing.T) {
	t.Helper()
	if os.Getenv("TEST_CAIRN_ALL") == "" {
		t.Skip("needs the Kubernetes programs that `make test-all` installs")
	}
}

// installed returns the path of a file that test/install.sh puts into $TEST_CAIRN_TOOLS.
func installed(t *testing.T, name string) string {
	t.Helper()
	needTools(t)
	path := filepath.Join(os.Getenv("TEST_CAIRN_TOOLS"), name)
	_, err := os.Stat(path)
	require.NoError(t, err, "`make test-all` installs it")
	return path
}

// tool returns the path of etcd, helm or a program of Kubernetes.
func tool(t *testing.T, name string) string {
	t.Helper()
	return installed(t, "kubernetes/bin/"+name)
}

// output runs a command and returns its trimmed standard output. An error includes both outputs.
func output(cmd *exec.Cmd) (string, error) {
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s %s: %w\n%s%s", filepath.Base(cmd.Path), strings.Join(cmd.Args[1:], " "), err, out, &stderr)
	}
	return strings.TrimSpace(string(out)), err
}

// run runs a program that must succeed, and returns its output.
func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := output(exec.CommandContext(t.Context(), program, args...))
	require.NoError(t, err)
	return out
}

// eventually polls until check returns nil. If time runs out, the test fails with the last error.
func eventually(t *testing.T, limit time.Duration, check func() error) {
	t.Helper()
	end := time.Now().Add(limit)
	for pause := 200 * time.Millisecond; ; pause = min(pause*3/2, 3*time.Second) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("after %v: %v", limit, err)
		}
		time.Sleep(pause)
	}
}

// logDir returns a directory for logs, which is kept if the test fails.
func logDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "cairn-kubernetes-logs-")
	require.NoError(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the logs are in %s", dir)
			return
		}
		require.NoError(t, os.RemoveAll(dir))
	})
	return dir
}

// startDaemon starts a program that must run until the end of the test. Its output goes to log.
func startDaemon(t *testing.T, log string, cmd *exec.Cmd) {
	t.Helper()
	file, err := os.OpenFile(log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	require.NoError(t, err)
	defer file.Close()
	cmd.Stdout, cmd.Stderr = file, file
	require.NoError(t, testproc.Spawn(cmd))
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	t.Cleanup(func() {
		select {
		case err := <-exited:
			text, _ := os.ReadFile(log)
			t.Errorf("%s ended early: %v\n%s", filepath.Base(cmd.Path), err, text[max(0, len(text)-2000):])
		default:
			_ = cmd.Process.Kill() // it may have ended just now
			<-exited
		}
	})
}
