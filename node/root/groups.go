package root

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// newGroup returns the first row of a Raft group.
func newGroup(view *View, e *Electorate, id uint32) *pb.GroupRow {
	row := &pb.GroupRow{Id: id}
	for _, node := range e.Best(row, nil) {
		row.Members = append(row.Members, &pb.GroupMember{Node: node, Incarnation: view.Node(placement.NodeID(node)).Incarnation})
	}
	return row
}

// electFirst puts a member of a new group at the index that calls the first election.
func electFirst(g *pb.GroupRow, node uint32) {
	i := slices.Index(MemberIDs(g), node)
	first := int(g.Id) % len(g.Members)
	g.Members[i], g.Members[first] = g.Members[first], g.Members[i]
}

// AddGroup adds a metadata group on the nodes with the fewest votes, and returns its row. All nodes
// must be up.
func (c *Client) AddGroup(ctx context.Context) (*pb.GroupRow, error) {
	const op = "add metadata group"
	groups := c.view.Groups()
	e := &Electorate{Nodes: c.view.Nodes(), Plan: c.view.Plan(), Up: func(uint32) bool { return true }, Gone: func(uint32) bool { return false }}
	e.Count(groups...)
	row := newGroup(c.view, e, nextGroup(c.view.Cluster(), groups[len(groups)-1].Id))
	if len(row.Members) == 0 {
		return nil, store.Errorf(store.KindUnavailable, op, "no node can take a vote")
	}
	electFirst(row, PreferredLeaders(append(groups, row))[row.Id])
	return row, c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_AddGroup{AddGroup: row}}, nil)
}
