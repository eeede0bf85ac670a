package recovery

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
)

// replica has a log that ends at an index and a term, and voters 1 to n.
func replica(index, term uint64, n uint32) *pb.SurvivingReplica {
	r := &pb.SurvivingReplica{Term: term, LastIndex: index, LastTerm: term}
	for id := range n {
		r.Voters = append(r.Voters, &pb.SurvivingVoter{Node: id + 1})
	}
	return r
}

func TestDecide(t *testing.T) {
	changing, wiped := replica(9, 2, 6), replica(3, 2, 6)
	changing.Changing, wiped.Incarnation = true, []byte("another")
	for name, c := range map[string]struct {
		survivors replicas
		action    Action
		source    uint32
	}{
		"four of six":              {replicas{1: replica(9, 2, 6), 2: replica(9, 2, 6), 3: replica(9, 2, 6), 4: replica(9, 2, 6)}, Keep, 1},
		"the longest log":          {replicas{1: replica(7, 2, 6), 2: replica(9, 2, 6), 3: replica(8, 2, 6)}, Rebuild, 2},
		"a later term is ahead":    {replicas{1: replica(9, 2, 6), 2: replica(9, 2, 6), 3: replica(5, 3, 6)}, Rebuild, 3},
		"one of three":             {replicas{3: replica(9, 2, 3)}, Salvage, 3},
		"one of two":               {replicas{2: replica(9, 2, 2)}, Rebuild, 2},
		"the voters were changing": {replicas{1: replica(8, 2, 6), 2: replica(8, 2, 6), 3: changing}, Salvage, 3},
		"a wiped node is no voter": {replicas{1: replica(9, 2, 6), 2: replica(9, 2, 6), 3: wiped}, Salvage, 1},
		"nobody":                   {replicas{}, Missing, 0},
	} {
		g := c.survivors.decide(1)
		require.Equal(t, c.action, g.Action, name)
		require.Equal(t, c.source, g.source, name)
		for _, r := range c.survivors {
			require.Greater(t, g.force.Term, r.Term, name)
		}
	}
}
