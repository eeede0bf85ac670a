package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// What people use against one cluster: the tools of libnbd and qemu, fio,
// filesystems with databases, and the aws command line.
func TestVolumeClients(t *testing.T) {
	c := startCluster(t, testproc.Options{})
	t.Run("copy", func(t *testing.T) { testVolumeCopy(t, c) })
	t.Run("grow", func(t *testing.T) { testVolumeGrows(t, c) })
	t.Run("fence", func(t *testing.T) { testVolumeFence(t, c) })
	t.Run("fio", func(t *testing.T) { testVolumeFio(t, c) })
	t.Run("aws", func(t *testing.T) { testVolumeAWS(t, c) })
	t.Run("ext4-sqlite", func(t *testing.T) { testFilesystemOutlivesNodes(t, c) })
	t.Run("xfs-postgresql", func(t *testing.T) { testPostgres(t, c) })
	checkMemory(t, c)
	require.NoError(t, c.Stop(), "every process ends in order after all this")
}

// An image goes in by one tool and node and comes out by another.
func testVolumeCopy(t *testing.T, c *testproc.Cluster) {
	createVolume(t, c, "image")
	file := filepath.Join(t.TempDir(), "image")
	f, err := os.Create(file)
	require.NoError(t, err)
	require.NoError(t, f.Truncate(4<<30))
	for i, off := range []int64{0, 5 << 20, 1<<30 + 512, 4<<30 - 100_000} {
		_, err := f.WriteAt(random(byte(i), 100_000), off)
		require.NoError(t, err)
	}
	require.NoError(t, f.Close())
	to, from := "nbd://"+c.Node("a1").NBD+"/image", "nbd://"+c.Node("c2").NBD+"/image"
	program(t, "nbdcopy", "--flush", file, to)
	program(t, "qemu-img", "compare", "-f", "raw", "-F", "raw", file, from)
	require.Contains(t, program(t, "nbdinfo", "--map", "--totals", from), "hole", "what was not written takes no space")
	back := filepath.Join(t.TempDir(), "back")
	program(t, "qemu-img", "convert", "-f", "raw", "-O", "qcow2", from, back)
	program(t, "qemu-img", "compare", file, back)
}

// fio writes through one node and verifies through another.
func testVolumeFio(t *testing.T, c *testproc.Cluster) {
	createVolume(t, c, "fio")
	job := func(node string, args ...string) {
		t.Helper()
		program(t, "fio", append([]string{
			"--name=volume", "--ioengine=nbd", "--uri=nbd://" + c.Node(node).NBD + "/fio", "--size=64m", "--bs=4k",
			"--iodepth=16", "--rw=randwrite", "--verify=crc32c", "--verify_state_save=0", "--randseed=1", "--output=" + filepath.Join(t.TempDir(), "out"),
		}, args...)...)
	}
	job("a2", "--do_verify=0", "--fsync=64")
	job("b1", "--verify_only")
}
