package cluster

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

func reopenDisk(t *testing.T, c *testcluster.Cluster, name, path string) (placement.DiskID, error) {
	return c.Node("a1").ReopenDisk(t.Context(), c.Node(name).ID(), path)
}

// The only disk fails and is marked out. It is reopened while it is open, and after a restart.
func TestFailedDiskIsReopened(t *testing.T) {
	t.Parallel()
	c, l := startWithObjects(t, 1, 1, time.Second)
	for _, restarted := range []bool{false, true} {
		id, d := diskOf(c, "a1")
		require.Error(t, d.Fail(syscall.EIO))
		awaitState(t, c, id, placement.DiskOut)
		if restarted {
			restart(c, "a1", func() {})
			awaitCondition(t, c, "disk-missing", "marked as failed")
		}
		began := time.Now()
		reopened, err := reopenDisk(t, c, "a1", c.DiskPath("a1"))
		require.NoError(t, err)
		require.Equal(t, id, reopened)
		_, d = diskOf(c, "a1")
		require.Eventually(t, func() bool { return d.Pass().Completed.After(began) }, patience, 20*time.Millisecond)
		waitHealthy(t, c)
		l.check(t, gateway(t, c, "a1"))
	}
	restart(c, "a1", func() {})
	l.check(t, gateway(t, c, "a1"))

	nothing := t.TempDir()
	_, err := reopenDisk(t, c, "a1", nothing)
	require.True(t, store.Is(err, store.KindNotFound), "%v", err)
	require.NoError(t, os.Remove(nothing), "something was written there")
}

func TestDiskThatRanOutOfQuotaResumesByItself(t *testing.T) {
	t.Parallel()
	c, l := startWithObjects(t, 1, 1, time.Hour)
	id, suspended := diskOf(c, "a1")
	require.Error(t, suspended.Fail(syscall.EDQUOT))
	require.Eventually(t, func() bool {
		d := c.Node("a1").Data().ByID()[id]
		return d != nil && d.Failed() == nil
	}, patience, 20*time.Millisecond)
	waitHealthy(t, c)
	l.check(t, gateway(t, c, "a1"))
	putBlobs(t, c, "a1", 1)
}

// The disk of a removed node has the only copy. It returns with its host, or on another node.
func TestDiskOfARemovedNodeIsReopened(t *testing.T) {
	t.Parallel()
	for _, at := range []string{"b1", "a1"} {
		t.Run(at, func(t *testing.T) {
			t.Parallel()
			c, l := startWithObjects(t, 2, 1, time.Hour)
			id, _ := diskOf(c, "b1")
			removed, path := c.Node("b1").ID(), c.DiskPath("b1")
			_, err := reopenDisk(t, c, "a1", path)
			require.ErrorContains(t, err, "in use by node b1")

			c.Stop("b1")
			restart(c, "a1", func() { unmount(t, c.DiskPath("a1")) })
			require.NoError(t, c.Node("a1").Root().RemoveNodes(t.Context(), []uint32{uint32(removed)}))
			awaitState(t, c, id, placement.DiskOut)
			if at == "b1" {
				dir := c.Config("b1").Dir
				require.NoError(t, os.Rename(dir, filepath.Join(t.TempDir(), "kept")))
				c.Invite("b1", "a1")
				c.Restart("b1")
				c.WaitReady()
			}
			reopened, err := reopenDisk(t, c, at, path)
			require.NoError(t, err)
			require.Equal(t, id, reopened)
			awaitState(t, c, id, placement.DiskIn)
			l.check(t, gateway(t, c, "a1"))
		})
	}
}
