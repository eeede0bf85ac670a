package root

import (
	"cmp"
	"slices"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Electorate chooses the voters of Raft groups. The planner acts on its choice, and plans and
// diagnoses predict it.
//
// With two zones, a group survives only the loss of the zone with its minority. All groups
// therefore keep their majority where the root group has it. The root group moves its own only
// when that zone has too few nodes left, and does not move it back.
type Electorate struct {
	Nodes []*pb.NodeRow
	Plan  *pb.PlanRow // its draining nodes get no vote; may be nil
	// Up reports whether a node can take a new vote. Gone reports whether it has been down for
	// so long that it loses its votes.
	Up, Gone func(node uint32) bool

	votes map[uint32]int // by node, in the groups counted so far
	root  *pb.GroupRow   // nil until it is counted
}

// Count adds the votes of groups, so that new ones go to the nodes with the fewest.
func (e *Electorate) Count(groups ...*pb.GroupRow) {
	if e.votes == nil {
		e.votes = map[uint32]int{}
	}
	for _, g := range groups {
		if g.Id == uint32(Group) {
			e.root = g
		}
		for _, m := range g.Members {
			e.votes[m.Node]++
		}
	}
}

// Best returns the best voters for a group that has the given row and voters. Among equally
// good sets it keeps the members that the group has. It counts the votes that it adds.
func (e *Electorate) Best(row *pb.GroupRow, voters []uint32) (best []uint32) {
	e.Count()
	best = e.choose(MemberIDs(row), voters, func() string { return e.majorityZone(row) })
	for _, node := range Without(best, MemberIDs(row)) {
		e.votes[node]++
	}
	return best
}

// majorityZone returns the zone for the majority of a group's voters, if they are in two zones.
func (e *Electorate) majorityZone(row *pb.GroupRow) string {
	members := MemberIDs(row)
	if e.root != nil && row.Id != e.root.Id {
		ofRoot := MemberIDs(e.root)
		members = e.choose(ofRoot, ofRoot, func() string { return e.leadingZone(ofRoot) })
	}
	return e.leadingZone(members)
}

// leadingZone returns the zone with most of the voters. Of equals it is the one with most nodes,
// which has the majority when all are up, and then the one with the oldest node.
func (e *Electorate) leadingZone(voters []uint32) string {
	if len(e.Nodes) == 0 {
		return ""
	}
	votes, nodes := map[string]int{}, map[string]int{}
	for _, n := range e.Nodes {
		nodes[n.Zone]++
		if slices.Contains(voters, n.Id) {
			votes[n.Zone]++
		}
	}
	return slices.MaxFunc(e.Nodes, func(a, b *pb.NodeRow) int {
		return cmp.Or(cmp.Compare(votes[a.Zone], votes[b.Zone]), cmp.Compare(nodes[a.Zone], nodes[b.Zone]), cmp.Compare(b.Id, a.Id))
	}).Zone
}

// choose is [Electorate.Best] for a group whose row has the listed nodes. It counts no votes.
func (e *Electorate) choose(listed, voters []uint32, majorityZone func() string) (best []uint32) {
	usable := make([]placement.Candidate, 0, len(e.Nodes))
	var gone []placement.Candidate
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
	usable, zones := shortlist(usable)
	zone := ""
	if zones <= 2 {
		zone = majorityZone()
	}
	count := placement.VoterCount(usable)
	if count < 3 {
		// A second copy of the log, or a third voter that may return, is worth more than an odd count.
		usable = append(usable, gone[:min(len(gone), 3-len(usable))]...)
		count = max(placement.VoterCount(usable), min(members+len(gone), len(usable)))
	}
	for _, id := range placement.ChooseVoters(usable, count, zone) {
		best = append(best, uint32(id))
	}
	return best
}

// shortlist leaves out the candidates that have enough better ones in their zone to never be chosen.
func shortlist(all []placement.Candidate) (kept []placement.Candidate, zones int) {
	const mostVoters = 6 // see [placement.VoterCount]
	order := func(a, b placement.Candidate) int {
		return cmp.Or(cmp.Compare(a.Rank, b.Rank), cmp.Compare(a.Node, b.Node))
	}
	byZone := map[string][]placement.Candidate{}
	for _, c := range all {
		best := byZone[c.Zone]
		if len(best) < mostVoters || order(c, best[mostVoters-1]) < 0 {
			best = append(best, c)
			slices.SortFunc(best, order)
			byZone[c.Zone] = best[:min(len(best), mostVoters)]
		}
	}
	for _, best := range byZone {
		kept = append(kept, best...)
	}
	return kept, len(byZone)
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
