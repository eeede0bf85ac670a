package placement

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func candidatesIn(zones ...int) (nodes []Candidate) {
	for z, n := range zones {
		for range n {
			nodes = append(nodes, Candidate{Node: NodeID(len(nodes) + 1), Zone: fmt.Sprint(z)})
		}
	}
	return nodes
}

func TestVoterCount(t *testing.T) {
	for want, layouts := range map[int][][]int{
		1: {{1}, {2}, {1, 1}},
		3: {{3}, {4}, {1, 1, 1}, {2, 1, 1}, {9, 1, 1}, {2, 2}},
		5: {{5}, {3, 3}, {2, 2, 1}, {9, 9, 1}, {2, 1, 1, 1}, {2, 2, 2, 2, 2}},
		6: {{2, 2, 2}, {3, 3, 3}, {2, 2, 1, 1}},
	} {
		for _, zones := range layouts {
			require.Equal(t, want, VoterCount(candidatesIn(zones...)), "%v", zones)
		}
	}
}

func TestVotersSurviveWhatTheZonesAllow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		zones := rapid.SliceOfN(rapid.IntRange(1, 4), 3, 7).Draw(t, "zones")
		nodes, perZone, paired := candidatesIn(zones...), map[string]int{}, 0
		voters := ChooseVoters(nodes, VoterCount(nodes), "0")
		for _, id := range voters {
			perZone[nodes[id-1].Zone]++
		}
		for _, n := range zones {
			paired += min(n, 2) / 2
		}
		require.GreaterOrEqual(t, VoterMargin(perZone, Majority(len(voters))).After[1], 0, "writes survive a zone")
		if paired >= 3 {
			require.GreaterOrEqual(t, VoterMargin(perZone, ReadQuorum(len(voters))).After[1], 1, "reads survive one more node")
		}
	})
}
