package e2e

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

// An encrypted volume is reverted right after its client has left, and the revert is undone.
func TestVolumeRevert(t *testing.T) {
	c := startCluster(t, testproc.Options{Zones: 3, Nodes: 1})
	api, err := c.Node("b1").AdminClient()
	require.NoError(t, err)
	use := func(node string, commands ...string) {
		args := []string{"-f", "raw", "nbd://" + c.Node(node).NBD + "/db"}
		for _, command := range commands {
			args = append(args, "-c", command)
		}
		program(t, "qemu-io", args...)
	}
	revert := func(to string) string {
		require.Eventually(t, func() bool {
			v, err := api.GetVolume(t.Context(), "db")
			return err == nil && len(v.Connections)+len(v.Unanswered) == 0
		}, time.Minute, 10*time.Millisecond, "the node notices that the client has left")
		deadline := time.Now().Add(time.Minute)
		for {
			previous, err := api.RevertVolume(t.Context(), "db", client.RevertVolumeRequest{Snapshot: to, Token: to})
			if !client.IsKind(err, client.KindUnavailable) || time.Now().After(deadline) { // a busy node may report late
				require.NoError(t, err)
				return previous.ID
			}
		}
	}
	cairnJSON(t, c.Node("a1"), &volumeInfo{}, "volume", "create", "db", "--size", "1GiB", "--type", "unlimited", "--encrypted")
	require.Contains(t, program(t, "nbdinfo", "nbd://"+c.Node("a1").NBD+"/db"), "is_rotational: false")
	use("a1", "write -P 1 0 64k")
	cairnJSON(t, c.Node("a1"), &client.Snapshot{}, "volume", "snapshot", "db", "--name", "monday")
	use("a1", "write -P 2 0 4k", "write -P 2 8M 4k")

	previous := revert("monday")
	use("c1", "read -P 1 0 64k", "read -P 0 8M 4k", "write -P 3 4k 4k")
	revert(previous)
	use("a1", "read -P 2 0 4k", "read -P 1 4k 60k", "read -P 2 8M 4k")
}
