package node

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
)

func TestVotersCountAsCommittedOnlyAfterTheLogThatHadThem(t *testing.T) {
	voters := []uint32{1, 2, 4}
	earlier := &pb.ReplicaReport{Term: 2, Last: 10, Commit: 8, Voters: voters}
	require.True(t, votersCommitted(earlier, &pb.ReplicaReport{Term: 2, Last: 12, Commit: 10, Voters: voters}, voters))
	require.False(t, votersCommitted(nil, earlier, voters))
	for name, later := range map[string]*pb.ReplicaReport{
		"no leader":      nil,
		"not committed":  {Term: 2, Commit: 9, Voters: voters},
		"another leader": {Term: 3, Commit: 12, Voters: voters},
		"still a voter":  {Term: 2, Commit: 12, Voters: []uint32{1, 2, 3, 4}},
		"other voters":   {Term: 2, Commit: 12, Voters: []uint32{1, 2, 3}},
	} {
		require.False(t, votersCommitted(earlier, later, voters), name)
	}
}
