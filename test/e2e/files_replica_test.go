package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// testFilesReplica replicates an encrypted filesystem. The replica is read while it is one, and
// written to afterwards.
func testFilesReplica(t *testing.T, c *testproc.Cluster, _, _ string) {
	cairn := func(args ...string) string {
		out, err := c.Node("c1").Cairn(t.Context(), append([]string{"fs"}, args...)...)
		require.NoError(t, err)
		return string(out)
	}
	cairn("create", "sealed", "--encrypted")
	sealed := mountAt(t, c, "sealed", t.TempDir())
	makeTree(t, sealed)
	cairn("replicate", "sealed", "--to", "replica")
	require.Eventually(t, func() bool { return strings.Contains(cairn("show", "replica"), "as of") }, 2*time.Minute, time.Second)
	replica := mountAt(t, c, "replica", t.TempDir())
	requireSame(t, sealed, replica)
	require.ErrorIs(t, os.Remove(filepath.Join(replica, "one")), syscall.EROFS)
	cairn("replicate", "sealed", "--end")
	require.NoError(t, os.Remove(filepath.Join(replica, "one")))
}
