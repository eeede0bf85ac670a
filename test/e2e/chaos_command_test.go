package e2e

import (
	"bufio"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos"
)

// A short run passes, accounts for every nemesis and workload, and leaves nothing behind.
func TestChaosCommand(t *testing.T) {
	dir := t.TempDir()
	nemeses := []string{"kill", "power-loss", "one-way-cut", "mount-kill", "quota", "cluster-full", "clone", "sigterm"}
	cmd := exec.CommandContext(t.Context(), cairnBinary, "chaos", dir, "--json", "--seed=1", "--hold=1s", "--heal-timeout=4m",
		"--nemeses="+strings.Join(nemeses, ","))
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	require.NoError(t, err, "%s", out)
	var r chaos.Report
	require.NoError(t, json.Unmarshal(out, &r))
	t.Log(&r)
	require.True(t, r.Passed)
	require.Zero(t, r.Orphans.After)
	require.Positive(t, min(r.Ranges.Splits, r.Ranges.Moves, r.Ranges.Pages))
	var named []string
	for _, f := range r.Faults {
		require.Equal(t, 1, f.Injected, f.Kind)
		named = append(named, f.Kind)
	}
	for _, w := range r.Workloads {
		require.Positive(t, w.Checked, w.Name)
		named = append(named, w.Name)
	}
	for _, l := range r.LeftOut {
		named = append(named, l.Name)
	}
	require.ElementsMatch(t, append(nemeses, "s3", "nbd", "nfs", "fuse", "small-files"), named)
	requireReleased(t, dir)
}

// The nodes run the build that --binary names.
func TestChaosCommandBinary(t *testing.T) {
	other := filepath.Join(t.TempDir(), "other")
	out, err := exec.CommandContext(t.Context(), cairnBinary, "chaos", t.TempDir(), "--binary", other).CombinedOutput()
	require.EqualError(t, err, "exit status 2")
	require.Contains(t, string(out), "--binary must name a cairn executable")

	require.NoError(t, os.WriteFile(other, []byte("#!/bin/sh\necho \"another build: $1\" >&2; exit 1\n"), 0o700))
	out, err = exec.CommandContext(t.Context(), cairnBinary, "chaos", t.TempDir(), "--binary", other).CombinedOutput()
	require.EqualError(t, err, "exit status 1")
	require.Contains(t, string(out), "another build: server")
}

// Ctrl-C ends a run in the middle of a fault.
func TestChaosCommandInterrupted(t *testing.T) {
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), cairnBinary, "chaos", dir, "--hold=1h", "--nemeses=pause")
	progress, err := cmd.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	for lines := bufio.NewScanner(progress); lines.Scan(); {
		if t.Log(lines.Text()); strings.Contains(lines.Text(), "pause:") {
			require.NotEmpty(t, usersOf(dir))
			require.NoError(t, cmd.Process.Signal(os.Interrupt))
		}
	}
	require.EqualError(t, cmd.Wait(), "exit status 130")
	requireReleased(t, dir)
}

// requireReleased waits, as the kernel detaches loop devices in its own time.
func requireReleased(t *testing.T, dir string) {
	t.Helper()
	require.Eventually(t, func() bool { return len(usersOf(dir)) == 0 }, time.Minute, 100*time.Millisecond, "%v", usersOf(dir))
}

// usersOf finds the processes, mounts and loop devices that name a directory.
func usersOf(dir string) (users []string) {
	for _, pattern := range []string{"/proc/*/cmdline", "/proc/self/mounts", "/sys/block/loop*/loop/backing_file"} {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			if b, _ := os.ReadFile(file); strings.Contains(string(b), dir) {
				users = append(users, file)
			}
		}
	}
	return users
}
