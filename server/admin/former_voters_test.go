package admin

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestOnlyAFormerVoterKeepsKeysUnsafeBeforeFinalization(t *testing.T) {
	other := &pb.ReportReply{Replicas: []*pb.ReplicaReport{{Group: uint32(root.Group) + 1}}}
	f := &health.Facts{
		Nodes:   []*pb.NodeRow{{Id: 1, Name: "a1"}, {Id: 2, Name: "a2"}},
		Groups:  []*pb.GroupRow{{Id: uint32(root.Group), Members: []*pb.GroupMember{{Node: 1}}}},
		Reports: map[placement.NodeID]*health.Report{2: {ReportReply: other}},
	}
	require.NoError(t, checkNoFormerVoter(f))
	other.Replicas[0].Group = uint32(root.Group)
	require.ErrorContains(t, checkNoFormerVoter(f), "a2 is a former voter")
	delete(f.Reports, 2)
	require.ErrorContains(t, checkNoFormerVoter(f), "a2 does not respond")
}
