package e2e

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// Nodes with the least memory serve large, small and slow transfers and a volume within it.
func TestSmallestNodes(t *testing.T) {
	if !*long {
		t.Skip("needs -long")
	}
	c := startCluster(t, testproc.Options{Zones: 3, Nodes: 1, Settings: []string{"memory: 512MiB"}})
	cairn := newTool(t, c, cairnBinary).with("CAIRN_ADMIN=" + c.Node("a1").Dir)
	cairn.run(t, "bench", "objects", "--rounds", "1", "--keys", "1000", "--idle", "0")
	cairn.run(t, "bench", "block", "--rounds", "1")
	var slow struct{ Transfers, Rejected int }
	require.NoError(t, json.Unmarshal([]byte(cairn.run(t, "bench", "slow", "--json", "--transfers", "200", "--duration", "5s")), &slow))
	require.Equal(t, 200, slow.Transfers)
	require.Zero(t, slow.Rejected)
	checkMemory(t, c)
}
