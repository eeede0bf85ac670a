package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// TestVolumeOutlivesProcesses has fio write to a volume by way of one process while
// another one serves it, and that one hang, and then another be killed. fio sees no
// error, and reads back what it wrote.
func TestVolumeOutlivesProcesses(t *testing.T) {
	t.Parallel() // it waits more than it works
	c := startCluster(t, testproc.Options{})
	a1, b1, c1 := c.Node("a1"), c.Node("b1"), c.Node("c1")
	_, err := a1.Cairn(t.Context(), "volume", "create", "db", "--size", "1GiB")
	require.NoError(t, err)
	info := newTool(t, c, "nbdinfo")
	uri := func(n *testproc.Node) string { return "nbd://" + n.NBD + "/db" }
	serves := func(n *testproc.Node) {
		t.Helper()
		out, err := c1.Cairn(t.Context(), "volume", "show", "db")
		require.NoError(t, err)
		require.Regexp(t, "served by +"+n.Name, string(out))
	}
	// Whoever connects first serves it.
	require.Equal(t, "1073741824\n", info.run(t, "--size", uri(a1)))
	serves(a1)

	fio := newTool(t, c, "fio")
	write := func(by *testproc.Node, seed int, fault func()) {
		t.Helper()
		done := make(chan error, 1)
		go func() {
			out, errw, err := fio.try(t, "--name=v", "--ioengine=nbd", "--uri="+uri(by), "--rw=randwrite", "--bs=4k", "--iodepth=16",
				"--size=24m", "--rate_iops=600", "--fsync=100", "--verify=crc32c", "--do_verify=1", "--verify_state_save=0", fmt.Sprint("--randseed=", seed))
			if err != nil {
				err = fmt.Errorf("%w\n%s%s", err, out, errw)
			}
			done <- err
		}()
		time.Sleep(2 * time.Second)
		fault()
		require.NoError(t, <-done)
	}
	write(b1, 1, func() {
		require.NoError(t, a1.Pause())
		time.Sleep(6 * time.Second)
		require.NoError(t, a1.Resume())
	})
	serves(b1)
	write(c1, 2, b1.Kill)
	serves(c1)
}
