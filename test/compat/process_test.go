package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// timeout bounds every wait. It is meant for hangs, and leaves room for a busy host.
const timeout = 3 * time.Minute

func canMount() bool {
	_, err := os.Stat("/dev/fuse")
	return err == nil && os.Geteuid() == 0
}

// program runs a tool that must succeed.
func program(t *testing.T, name string, args ...string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
	require.NoError(t, err, "%s %s\n%s", name, strings.Join(args, " "), out)
}

// eventually retries check until it succeeds.
func eventually(t *testing.T, check func() error) {
	t.Helper()
	deadline := time.Now().Add(timeout)
	for err := check(); err != nil; err = check() {
		require.True(t, time.Now().Before(deadline), "after %v: %v", timeout, err)
		time.Sleep(300 * time.Millisecond)
	}
}

// cli runs a cairn binary, isolated from the caller's Cairn and AWS settings.
type cli struct {
	binary string
	dir    string // the working directory
	env    []string
}

func (c cli) with(env ...string) cli {
	c.env = slices.Concat(c.env, env)
	return c
}

func (c cli) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, c.binary, args...)
	cmd.Dir = c.dir
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + c.dir, "AWS_EC2_METADATA_DISABLED=true"}, c.env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// result is the outcome of a command.
type result struct {
	stdout, stderr string
	exit           int
}

func (c cli) try(t *testing.T, args ...string) result {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := c.command(ctx, args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); !errors.As(err, new(*exec.ExitError)) {
		require.NoError(t, err)
	}
	return result{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

// run returns the output of a command that must succeed.
func (c cli) run(t *testing.T, args ...string) string {
	t.Helper()
	r := c.try(t, args...)
	require.Zero(t, r.exit, "cairn %s\n%s%s", strings.Join(args, " "), r.stdout, r.stderr)
	return strings.TrimSpace(r.stdout)
}

// daemon is a server or a mount that runs until the test ends, at the latest.
type daemon struct {
	cmd    *exec.Cmd
	events []map[string]any // the JSON documents that it printed while starting
}

// start runs a command with --json until it prints the given event. `cairn dev` prints a
// document without an event name.
func (c cli) start(t *testing.T, event string, args ...string) *daemon {
	t.Helper()
	d := &daemon{cmd: c.command(context.Background(), append(args, "--json")...)}
	var stderr bytes.Buffer
	d.cmd.Stderr = &stderr
	stdout, err := d.cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, d.cmd.Start())
	t.Cleanup(func() {
		d.kill()
		if t.Failed() && stderr.Len() > 0 {
			t.Logf("cairn %s:\n%s", strings.Join(args, " "), &stderr)
		}
	})
	defer time.AfterFunc(timeout, func() { _ = d.cmd.Process.Kill() }).Stop()
	for decoder := json.NewDecoder(stdout); ; {
		var document map[string]any
		require.NoError(t, decoder.Decode(&document), "cairn %s did not start", args[0])
		d.events = append(d.events, document)
		if name, _ := document["event"].(string); name == event {
			return d
		}
	}
}

// stop shuts the process down in order.
func (d *daemon) stop(t *testing.T) {
	t.Helper()
	defer time.AfterFunc(timeout, func() { _ = d.cmd.Process.Kill() }).Stop()
	require.NoError(t, d.cmd.Process.Signal(syscall.SIGTERM))
	require.NoError(t, d.cmd.Wait())
}

func (d *daemon) kill() {
	_ = d.cmd.Process.Kill() // it may have ended
	_ = d.cmd.Wait()
}

// cluster is a running cluster as its clients see it.
type cluster struct {
	cli            // finds the cluster through CAIRN_ADMIN
	s3, nbd string // URL and host:port
	root    accessKey
}

type accessKey struct{ ID, Secret string }

// connect reads the root account's access key from a node's directory.
func connect(t *testing.T, binary, dir, s3, nbd string) *cluster {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "credentials"))
	require.NoError(t, err)
	values := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(line, "=")
		values[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	root := accessKey{values["aws_access_key_id"], values["aws_secret_access_key"]}
	env := []string{
		"CAIRN_ADMIN=" + dir, "AWS_ENDPOINT_URL=" + s3, "AWS_REGION=" + region,
		"AWS_ACCESS_KEY_ID=" + root.ID, "AWS_SECRET_ACCESS_KEY=" + root.Secret,
	}
	return &cluster{cli: cli{binary, t.TempDir(), env}, s3: s3, nbd: nbd, root: root}
}

// startDev runs `cairn dev` on dir with the same binary as server and client.
func startDev(t *testing.T, binary, dir string, flags ...string) (*cluster, *daemon) {
	t.Helper()
	return startDevWith(t, binary, dir, append([]string{"dev"}, flags...))
}

// startDevWith runs a command that takes the flags of `cairn dev`.
func startDevWith(t *testing.T, binary, dir string, command []string) (*cluster, *daemon) {
	t.Helper()
	const anyPort = "127.0.0.1:0"
	t.Cleanup(func() {
		if log, _ := os.ReadFile(filepath.Join(dir, "cairn.log")); t.Failed() {
			t.Logf("the end of cairn.log:\n%s", log[max(0, len(log)-3000):])
		}
	})
	d := cli{binary: binary, dir: t.TempDir()}.start(t, "", append(command,
		"--dir", dir, "--archive", "--one-zone", "a",
		"--s3", anyPort, "--admin", anyPort, "--nbd", anyPort, "--files", anyPort,
	)...)
	return connect(t, binary, dir, fmt.Sprint(d.events[0]["s3"]), fmt.Sprint(d.events[0]["nbd"])), d
}

// mounted calls f while a filesystem is mounted.
func (c *cluster) mounted(t *testing.T, filesystem string, f func(dir string)) {
	t.Helper()
	dir := mountPoint(t)
	d := c.start(t, "mounted", "mount", "--foreground", filesystem, dir)
	f(dir)
	d.stop(t)
}

// mountPoint returns a directory that is unmounted when the test ends.
func mountPoint(t *testing.T) string {
	dir := t.TempDir()
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) }) // normally nothing is mounted
	return dir
}
