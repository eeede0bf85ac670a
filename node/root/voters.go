package root

import (
	"slices"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Electorate chooses the voters of Raft groups. The planner acts on its choice, and plans and
// diagnoses predict it.
type Electorate struct {
	Nodes []*pb.NodeRow
	Plan  *pb.PlanRow // its draining nodes get no vote; may be nil
	// Up reports whether a node can take a new vote. Gone reports whether it has been down for
	// so long that it loses its votes.
	Up, Gone func(node uint32) bool

	votes map[uint32]int // by node, in the groups counted so far
}

// Count adds the votes of groups, so that new ones go to the nodes with the fewest.
func (e *Electorate) Count(groups ...*pb.GroupRow) {
	if e.votes == nil {
		e.votes = map[uint32]int{}
	}
	for _, g := range groups {
		for _, m := range g.Members {
			e.votes[m.Node]++
		}
	}
}

// Best returns the best voters for a group that has the given row and voters. Among equally
// good sets it keeps the members that the group has. It counts the votes that it adds.
func (e *Electorate) Best(row *pb.GroupRow, voters []uint32) (best []uint32) {
	e.Count()
	listed := MemberIDs(row)
	var usable, gone []placement.Candidate
	members := 0
	for _, n := range e.Nodes {
		c := placement.Candidate{Node: placement.NodeID(n.Id), Zone: n.Zone, Rank: e.rank(n.Id, listed, voters)}
		switch member := slices.Contains(listed, n.Id) || slices.Contains(voters, n.Id); {
		case slices.Contains(e.Plan.GetNodes(), n.Id):
		case member && e.Gone(n.Id):
			gone = append(gone, c)
		case member:
			usable, members = append(usable, c), members+1
		case e.Up(n.Id):
			usable = append(usable, c)
		}
	}
	count := placement.VoterCount(usable)
	if count < 3 {
		// A second copy of the log, or a third voter that may return, is worth more than an odd count.
		usable = append(usable, gone[:min(len(gone), 3-len(usable))]...)
		count = max(placement.VoterCount(usable), min(members+len(gone), len(usable)))
	}
	for _, id := range placement.ChooseVoters(usable, count) {
		if best = append(best, uint32(id)); !slices.Contains(listed, uint32(id)) {
			e.votes[uint32(id)]++
		}
	}
	return best
}

func (e *Electorate) rank(node uint32, listed, voters []uint32) int {
	switch {
	case slices.Contains(listed, node):
		return -3
	case slices.Contains(voters, node):
		return -2
	case node == e.Plan.GetSuccessor():
		return -1
	}
	return e.votes[node]
}

// MemberIDs returns the nodes of a group's row.
func MemberIDs(row *pb.GroupRow) (nodes []uint32) {
	for _, m := range row.GetMembers() {
		nodes = append(nodes, m.Node)
	}
	return nodes
}

// Without returns the nodes that are not among others.
func Without(nodes, others []uint32) []uint32 {
	return slices.DeleteFunc(slices.Clone(nodes), func(n uint32) bool { return slices.Contains(others, n) })
}
