package health

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestFullMetadataDisksStopWritesFromHalfOfTheVoters(t *testing.T) {
	type nodes = []placement.NodeID
	three, six := []string{"a1", "b1", "c1"}, []string{"a1", "a2", "b1", "b2", "c1", "c2"}
	for _, c := range []struct {
		names      []string
		full, down nodes
		verdict    Verdict
		says       string
	}{
		{six, nodes{2}, nil, Degraded, "Reads and writes continue. The cluster still survives the loss of 1 node. If 2 nodes fail, it may become read-only."},
		{six, nodes{1}, nil, Degraded, "Reads and writes continue."},
		{six, nodes{2, 3}, nil, Degraded, "Reads and writes continue. If one node fails, the cluster may become read-only."},
		{six, nodes{2}, nodes{6}, Degraded, "Reads and writes continue. If one more node fails, the cluster may become read-only."},
		{six, nodes{2}, nodes{5, 6}, Degraded, "Reads continue, but some writes may wait or fail. If one more node fails, the cluster becomes read-only."},
		{six, nodes{2, 3, 4}, nil, Unavailable, "Reads continue, but some writes fail."},
		{three, nodes{2}, nil, Degraded, "Reads and writes continue. If one node fails, the cluster may become read-only."},
		{three, nodes{2, 3}, nil, Unavailable, "Reads continue, but some writes fail."},
		{three[:1], nodes{1}, nil, Unavailable, "Reads continue, but some writes fail."},
	} {
		f := wellCluster(t, c.names...)
		for _, id := range c.full {
			f.Reports[id].MetaFull = true
		}
		takeDown(f, c.down...)
		s := Compute(f)
		assert.Equal(t, c.verdict, s.Verdict, s.Headline)
		assert.Contains(t, s.Headline, c.says)
		assert.Equal(t, c.verdict == Unavailable, s.Serving(true) != nil, s.Headline)
	}
}

func TestLeaderRemembersAFullVoterThatIsDown(t *testing.T) {
	f := wellCluster(t, "a1", "b1", "c1")
	f.Reports[2].MetaFull = true
	takeDown(f, 3)
	require.False(t, conditionNamed(t, Compute(f), "metadata-disk-full").Stops)
	f.Reports[1].Replicas[1].OutOfRoom = true
	require.Contains(t, Compute(f).Headline, "Reads continue, but some writes fail.")
}

func TestFullRootGroupStopsNoData(t *testing.T) {
	f := sixNodes(t)
	f.Groups[0].Members = f.Groups[0].Members[:3]
	f.Reports[2].MetaFull = true
	f.Reports[3].MetaFull = true
	s := Compute(f)
	require.Equal(t, Degraded, s.Verdict)
	require.Contains(t, s.Headline, "Reads and writes continue. Buckets, accounts and nodes cannot be added.")
}

func TestFullDiskThatStopsWritesIsNamed(t *testing.T) {
	for name, hide := range map[string]func(*Facts){
		"down":     func(f *Facts) { takeDown(f, 2) },
		"hung":     func(f *Facts) { f.Reports[2].Stalls = []*pb.StallReport{{Disk: 2, ForMs: 10_000}} },
		"draining": func(f *Facts) { f.Disks[1].Admin = uint32(placement.DiskDraining) },
	} {
		f := sixNodes(t)
		f.Beats[2].Health = uint32(data.Full)
		hide(f)
		s := Compute(f)
		assert.Regexp(t, "Disk 2 of a2 (is|was) full.* new data cannot be written", s.Headline, name)
		assert.NotContains(t, s.Headline, "Too few disks", name)
		assert.Contains(t, conditionNamed(t, s, "data-unwritable").Next, "disk 2 of a2", name)

		f.Disks[1].Admin = uint32(placement.DiskOut)
		assert.NotContains(t, Compute(f).Headline, "full", name)
	}
}
