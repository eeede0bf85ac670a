package e2e

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/chaos/testproc"
)

// Two hosts share a volume. The node that one of them is connected to, and that serves the
// volume, is paused; the other host turns it off. What it had sent by then is refused when
// the node goes on.
func testVolumeFence(t *testing.T, c *testproc.Cluster) {
	createVolume(t, c, "shared")
	connect := func(node, host string) *nbd.Client {
		conn, err := nbd.Connect(t.Context(), "tcp", c.Node(node).NBD, "shared:"+host)
		require.NoError(t, err)
		require.NoError(t, conn.Write(staleBlock("old"), 0, true))
		return conn
	}
	one, two := connect("a1", "one"), connect("b1", "two")
	defer one.Close()
	defer two.Close()
	reserve := func(args ...string) {
		t.Helper()
		_, err := c.Node("b1").Cairn(t.Context(), append([]string{"volume", "reserve", "shared"}, args...)...)
		require.NoError(t, err)
	}
	const kind = "write-exclusive-registrants-only"
	reserve("register", "--host", "one", "--key", "1")
	reserve("register", "--host", "two", "--key", "2")
	reserve("acquire", "--host", "one", "--key", "1", "--type", kind)
	var v struct{ Clients []struct{ Host, Node string } }
	cairnJSON(t, c.Node("c1"), &v, "volume", "show", "shared")
	require.ElementsMatch(t, []struct{ Host, Node string }{{"one", "a1"}, {"two", "b1"}}, v.Clients)

	require.Equal(t, "a1", volumeOf(t, c, "shared").Owner)
	require.NoError(t, c.Node("a1").Pause())
	late := make(chan error, 1)
	go func() { late <- one.Write(staleBlock("late"), 0, true) }()
	reserve("preempt", "--host", "two", "--key", "2", "--other", "1", "--type", kind)
	require.NoError(t, two.Write(staleBlock("new"), 0, true))
	require.NoError(t, c.Node("a1").Resume())
	require.ErrorIs(t, <-late, syscall.EPERM)
	got := make([]byte, blockSize)
	require.NoError(t, one.Read(got, 0))
	require.Equal(t, staleBlock("new"), got)
}
