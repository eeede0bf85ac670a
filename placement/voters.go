package placement

import (
	"cmp"
	"slices"
)

// Candidate is a node that could vote in a Raft group.
type Candidate struct {
	Node NodeID
	Zone string
	// Rank orders the candidates of equal spread: the lowest is chosen first.
	Rank int
}

// VoterCount returns how many voters a Raft group should have on these nodes: 1, 3, 5 or 6.
//
// Six voters, at most two in a zone, keep a majority without a zone and a read quorum without one
// more node. Five zones do better with five voters. Five are never chosen if three of them would
// share one of three zones, because that zone would hold the majority.
func VoterCount(nodes []Candidate) int {
	perZone, spread := map[string]int{}, 0
	for _, n := range nodes {
		perZone[n.Zone]++
		if perZone[n.Zone] <= 2 {
			spread++
		}
	}
	switch {
	case spread >= 6 && len(perZone) < 5:
		return 6
	case spread >= 5, len(nodes) >= 5 && len(perZone) < 3:
		return 5
	case len(nodes) >= 3:
		return 3
	}
	return min(len(nodes), 1)
}

// ChooseVoters returns count of the nodes, spread over the zones as evenly as possible. If the
// nodes are in two zones, the odd voter and thus the majority is in majorityZone, provided that it
// has enough nodes.
func ChooseVoters(nodes []Candidate, count int, majorityZone string) (voters []NodeID) {
	nodes, perZone := slices.Clone(nodes), map[string]int{}
	for _, n := range nodes {
		perZone[n.Zone] = 0
	}
	turn := func(n Candidate) int {
		if len(perZone) == 2 && n.Zone == majorityZone {
			return 2*perZone[n.Zone] - 1
		}
		return 2 * perZone[n.Zone]
	}
	for len(voters) < count && len(nodes) > 0 {
		next := slices.MinFunc(nodes, func(a, b Candidate) int {
			return cmp.Or(cmp.Compare(turn(a), turn(b)), cmp.Compare(a.Rank, b.Rank), cmp.Compare(a.Node, b.Node))
		})
		nodes = slices.DeleteFunc(nodes, func(n Candidate) bool { return n == next })
		perZone[next.Zone]++
		voters = append(voters, next.Node)
	}
	return voters
}

// Majority returns how many of a group's voters must acknowledge a write.
func Majority(voters int) int { return voters/2 + 1 }

// ReadQuorum returns how many of a group's voters hold every acknowledged write between them.
func ReadQuorum(voters int) int { return voters - Majority(voters) + 1 }

// VoterMargin returns which losses leave need of the voters, given how many work in each zone.
func VoterMargin(perZone map[string]int, need int) Margin {
	var zones []int
	alive := 0
	for _, n := range perZone {
		zones, alive = append(zones, n), alive+n
	}
	slices.SortFunc(zones, func(a, b int) int { return b - a }) // losing the fullest is worst
	m := Margin{After: [3]int{max(alive-need, -1), -1, -1}, Disks: alive - need}
	for z := 1; z < len(m.After) && z < len(zones); z++ {
		alive -= zones[z-1]
		m.After[z] = max(alive-need, -1)
	}
	return m
}
