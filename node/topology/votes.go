package topology

import (
	"cmp"
	"slices"

	"github.com/cairn-storage/cairn/node/health"
	pb "github.com/cairn-storage/cairn/proto"
)

// Vote is a place in a Raft group that goes from one node to another.
type Vote struct {
	Group string `json:"group"`
	From  string `json:"from"`
	To    string `json:"to"`
}

// moveVotes adds the votes of leaving nodes to the plan, and returns their groups' new rows.
func (p *Plan) moveVotes(f *health.Facts, row *pb.PlanRow, preferred string) (groups []*pb.GroupRow, err error) {
	leaves := func(m *pb.GroupMember) bool { return slices.Contains(row.Nodes, m.Node) }
	votes := map[uint32]int{}
	for _, g := range f.Groups {
		for _, m := range g.Members {
			votes[m.Node]++
		}
	}
	for _, g := range f.Groups {
		i := slices.IndexFunc(g.Members, leaves)
		if i < 0 {
			continue
		}
		name, old := health.GroupName(g.Id), nodeByID(f, g.Members[i].Node)
		others := slices.Delete(slices.Clone(g.Members), i, i+1)
		able := successors(f, row, g, old)
		switch {
		case len(others) == 0:
			return nil, refuse("drain its disks instead", "%s is the only voter of group %s, and that vote cannot be moved", old.GetName(), name)
		case slices.ContainsFunc(others, leaves):
			return nil, refuse("drain the nodes one at a time", "several of the nodes vote in group %s", name)
		case !allVote(f, g.Id, others):
			return nil, refuse("try again later; see `cairn status`", "group %s has no leader, or is waiting for another new voter", name)
		case len(able) == 0:
			return nil, refuse("add a node to zone "+old.GetZone()+" first", "no node can replace %s as a voter in group %s", old.GetName(), name)
		}
		next := slices.MinFunc(able, func(a, b *pb.NodeRow) int { return cmp.Compare(votes[a.Id], votes[b.Id]) })
		if n := nodeNamed(f, preferred); slices.Contains(able, n) {
			next = n
		}
		votes[next.Id]++
		groups = append(groups, &pb.GroupRow{Id: g.Id, Members: append(others, &pb.GroupMember{Node: next.Id})})
		p.Votes = append(p.Votes, Vote{Group: name, From: old.GetName(), To: next.Name})
	}
	return groups, nil
}

// successors returns the nodes with which in place of old a group is spread over zones
// at least as evenly.
func successors(f *health.Facts, row *pb.PlanRow, g *pb.GroupRow, old *pb.NodeRow) (able []*pb.NodeRow) {
	inZone, member := map[string]int{}, map[uint32]bool{}
	for _, m := range g.Members {
		inZone[nodeByID(f, m.Node).GetZone()]++
		member[m.Node] = true
	}
	for _, n := range f.Nodes {
		if !member[n.Id] && stays(f, row, n) && (n.Zone == old.GetZone() || inZone[n.Zone] < inZone[old.GetZone()]) {
			able = append(able, n)
		}
	}
	return able
}

// allVote reports whether a group's leader counts all the members as voters.
func allVote(f *health.Facts, group uint32, members []*pb.GroupMember) bool {
	_, leader := f.Leader(group)
	return !slices.ContainsFunc(members, func(m *pb.GroupMember) bool { return !slices.Contains(leader.GetVoters(), m.Node) })
}
