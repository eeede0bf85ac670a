package health

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUsedSpaceIncludesShardsSinceTheLastHeartbeat(t *testing.T) {
	f := sixNodes(t)
	f.Reports[1].Disks[0].Shards = 11
	f.Reports[1].Disks[0].ShardBytes = 1100
	f.Beats[2].Used = 50
	s := Compute(f)
	require.EqualValues(t, 1100, s.Zones[0].Nodes[0].Disks[0].Used)
	require.EqualValues(t, 1150, s.Space.Used)
}
