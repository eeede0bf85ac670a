package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// testFilesBucket has the aws command line and a mount work on the same files.
func testFilesBucket(t *testing.T, c *testproc.Cluster, here, there string) {
	aws := newAWS(t, c, "c1")
	_, err := c.Node("b1").Cairn(t.Context(), "fs", "expose", filesystem+":/"+filepath.Base(here), "--bucket", "doors")
	require.NoError(t, err)
	up, down := t.TempDir(), t.TempDir()
	makeTree(t, up)
	aws.s3(t, "sync", up, "s3://doors")
	requireSame(t, up, here)

	require.NoError(t, os.Remove(filepath.Join(there, "one")))
	writeFile(t, filepath.Join(there, "dir", "new"), 5<<20)
	aws.s3(t, "sync", "s3://doors", down)
	requireSame(t, here, down)
	aws.s3(t, "rm", "--recursive", "s3://doors")
	left, err := os.ReadDir(there)
	require.NoError(t, err)
	require.Empty(t, left)
}
