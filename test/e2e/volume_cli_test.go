package e2e

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// volumeInfo is what tests read of `cairn volume show --json`.
type volumeInfo struct {
	ID      string   `json:"id"`
	Owner   string   `json:"serving_node"`
	Holders []string `json:"journal_nodes"`
}

// cairnJSON runs a command of the command line and reads its result.
func cairnJSON(t *testing.T, n *testproc.Node, result any, args ...string) {
	t.Helper()
	out, err := n.Cairn(t.Context(), append(args, "--json")...)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(out, result), "%s", out)
}

// createVolume makes a volume that is fast enough not to be held back.
func createVolume(t *testing.T, c *testproc.Cluster, name string) {
	t.Helper()
	cairnJSON(t, c.Node("a1"), &volumeInfo{}, "volume", "create", name, "--size", "4GiB", "--type", "gp3", "--throughput", "750")
}

// volumeOf asks a node that runs who serves a volume and where its journal is.
func volumeOf(t *testing.T, c *testproc.Cluster, name string) volumeInfo {
	t.Helper()
	for _, n := range c.Nodes() {
		if n.Running() {
			var v volumeInfo
			cairnJSON(t, n, &v, "volume", "show", name)
			return v
		}
	}
	require.Fail(t, "no node runs")
	return volumeInfo{}
}

// nbdAddresses are the NBD listeners of all nodes.
func nbdAddresses(c *testproc.Cluster) (out []string) {
	for _, n := range c.Nodes() {
		out = append(out, n.NBD)
	}
	return out
}
