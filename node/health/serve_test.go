package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestOlderNodesGetAnErrorForABlockedReport(t *testing.T) {
	require.False(t, readsStallFields(&pb.NodeRow{MaxVersion: uint32(version.V3)}))
	require.True(t, readsStallFields(&pb.NodeRow{MaxVersion: uint32(version.V4)}))

	stalls := func() []*pb.StallReport { return []*pb.StallReport{{ForMs: 10_000}} }
	s := &Server{source: Source{Node: 1, View: root.NewView(), Stalls: stalls}}
	s.blocked.Store(1)
	_, err := s.handle(t.Context(), fabric.Peer{Node: 2}, nil)
	require.ErrorContains(t, err, errBlocked.Error())
}

func TestOlderNodesGetAnErrorForAStalledReplica(t *testing.T) {
	r := &pb.ReportReply{Replicas: []*pb.ReplicaReport{{Group: 0}, {Group: 1}}}
	require.NoError(t, withheld(r))
	r.FewDescriptors = true
	require.ErrorIs(t, withheld(r), errFewDescriptors)
	r.Replicas[1].Stalled = true
	require.ErrorIs(t, withheld(r), errStalled)
}
