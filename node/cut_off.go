package node

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// CutOff reports whether this node reaches no replica that serves, while the cluster may be serving
// without it: a majority of some group's voters is away; see [route.Router.Away]. So the survivors of
// a lost quorum are not cut off, and neither is half of a cluster.
func (n *Node) CutOff(ctx context.Context) bool {
	if !slices.ContainsFunc(n.nodes(), n.router.Away) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, presenceTimeout)
	defer cancel()
	groups := n.root.View().Groups()
	found := parallel.Map(len(groups), groups, func(g *pb.GroupRow) reach { return n.reachOf(ctx, g.Id) })
	return slices.Contains(found, majorityAway) && !slices.Contains(found, serving)
}

// reach is what a node finds when it calls the voters of a group.
type reach int

const (
	idle         reach = iota // none serves, here or elsewhere
	serving                   // one that responds leads, or serves reads
	majorityAway              // those that do not respond could have a leader
)

func (n *Node) reachOf(ctx context.Context, group uint32) reach {
	voters := n.root.View().GroupNodes(group)
	near := slices.DeleteFunc(slices.Clone(voters), n.router.Away)
	serves := parallel.Map(len(near), near, func(voter placement.NodeID) bool {
		role, _ := raftgroup.AskRole(ctx, n.fabric, voter, raftgroup.GroupID(group)) // after an error it follows
		return role != raftgroup.Follows
	})
	switch {
	case slices.Contains(serves, true):
		return serving
	case 2*len(near) < len(voters):
		return majorityAway
	}
	return idle
}

// linkReports describes the links that this node bypasses or has closed.
func (n *Node) linkReports() (reports []*pb.LinkReport) {
	for _, f := range n.router.Faults() {
		reports = append(reports, &pb.LinkReport{
			Peer: uint32(f.Peer), Via: uint32(f.Via), SmallPass: f.SmallPass, Closed: f.Closed, ForMs: time.Since(f.Since).Milliseconds(),
		})
	}
	return reports
}
