package compat

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/server"
)

// With these variables the test binary runs openAndCrash instead of the tests.
const crashDirEnv, crashAtEnv = "TEST_CAIRN_CRASH_DIR", "TEST_CAIRN_CRASH_AT"

// killer ends the process when a log line has a text. The goroutine that logs does not continue.
type killer string

func (k killer) Write(line []byte) (int, error) {
	if strings.Contains(string(line), string(k)) {
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {}
	}
	return os.Stderr.Write(line)
}

// openAndCrash runs the nodes of a dev cluster until one logs a text.
func openAndCrash(dir, text string) int {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	_, err := local.Open(ctx, local.Config{
		Dir: dir, Layout: local.Layout{Zones: 3, Nodes: 2, Archive: true, OneZone: "a"}, Machines: server.StateMachines(),
		Logger: slog.New(slog.NewTextHandler(killer(text), nil)),
	})
	if err == nil {
		<-ctx.Done()
	}
	fmt.Fprintf(os.Stderr, "no node has logged %q: %v\n", text, err)
	return 1
}

func crashAt(t *testing.T, dir, text string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), crashDirEnv+"="+dir, crashAtEnv+"="+text)
	out, err := cmd.CombinedOutput()
	require.ErrorContains(t, err, "killed", "%s", out)
}

// raisedIdentities returns the directories of the nodes that have saved the new cluster version.
func raisedIdentities(t *testing.T, dir string) (raised []string) {
	for _, name := range devNodes {
		id, err := node.LoadIdentity(filepath.Join(dir, name))
		require.NoError(t, err)
		if version.Cluster(id.ClusterVersion) >= version.Min {
			raised = append(raised, filepath.Join(dir, name))
		}
	}
	return raised
}

func raisedAt(name string) string {
	return fmt.Sprintf(`msg="the cluster version is raised" node=%s version=%d`, name, version.Max)
}

// TestMigrationSurvivesCrashes kills all nodes at each step of docs/internals/old-data.md in turn.
func TestMigrationSurvivesCrashes(t *testing.T) {
	t.Parallel()
	eachOldRelease(t, func(t *testing.T, r release) {
		recording := unpack(t, r.file(dataFile))
		dir := filepath.Join(recording, clusterDir)

		// The logs are replayed, and no node has sent the command.
		crashAt(t, dir, "raising the cluster version")
		require.Empty(t, raisedIdentities(t, dir))

		// The command is committed, and no identity has it.
		crashAt(t, dir, raisedAt("a1"))
		for _, nodeDir := range raisedIdentities(t, dir) {
			path := filepath.Join(nodeDir, "node.json")
			identity := *readJSON[map[string]any](t, path)
			identity["cluster_version"] = 2
			writeJSON(t, path, identity)
		}

		// An identity has it.
		crashAt(t, dir, raisedAt("a1"))
		require.NotEmpty(t, raisedIdentities(t, dir))

		// The services have started, and convert filesystems in the background.
		_, dev := startDev(t, today, dir, dataFlags...)
		dev.kill()

		c, dev := startDev(t, today, dir, dataFlags...)
		require.Equal(t, version.Max, c.version(t))
		readJSON[inventory](t, filepath.Join(recording, inventoryAtKill)).verify(t, c, "after the crashes")
		requireIntact(t, c)
		dev.stop(t)
	})
}
