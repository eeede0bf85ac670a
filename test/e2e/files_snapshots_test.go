package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// testFilesSnapshots takes a snapshot while one mount has just written, changes everything,
// and copies it back on the other mount.
func testFilesSnapshots(t *testing.T, c *testproc.Cluster, here, there string) {
	cairn := func(args ...string) string {
		out, err := c.Node("b1").Cairn(t.Context(), append([]string{"fs"}, args...)...)
		require.NoError(t, err)
		return string(out)
	}
	was := t.TempDir()
	makeTree(t, was)
	makeTree(t, here)
	require.Equal(t, "before\n", cairn("snapshot", filesystem, "--name", "before"))
	require.NoError(t, os.RemoveAll(filepath.Join(here, "dir")))
	require.NoError(t, os.Rename(filepath.Join(here, "blob"), filepath.Join(here, "moved")))
	f, err := os.OpenFile(filepath.Join(here, "parts"), os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = f.WriteAt([]byte("changed"), 5<<20)
	require.NoError(t, err)
	require.NoError(t, f.Close())
	cairn("snapshot", filesystem, "--name", "after")

	before := filepath.Join(filepath.Dir(there), ".snapshots", "before", filepath.Base(there))
	requireSame(t, was, before)
	cairn("delete", filesystem+"@after")
	program(t, "cp", "--archive", before, filepath.Join(there, "restored"))
	cairn("delete", filesystem+"@before")
	requireSame(t, was, filepath.Join(here, "restored"))
	require.NoDirExists(t, before)
	require.NotContains(t, cairn("snapshots", filesystem), "before")
}
