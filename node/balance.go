package node

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
)

const (
	// balanceInterval separates two transfers of leadership from one node.
	balanceInterval = 2 * time.Second
	// steadyAfter is how long a node must have been up to be given a leadership.
	steadyAfter = 15 * time.Second
)

// balanceLeaders hands metadata groups to their preferred leaders while this node leads more than
// its share, and to the zone that sends their commands (balance_load.go).
func (n *Node) balanceLeaders(ctx context.Context) {
	var loads map[uint32]*groupLoad
	followed := map[uint32]time.Time{} // when the load last took a group from here
	for retry.Sleep(ctx, balanceInterval) == nil {
		loads = n.countLoads(loads)
		g, to := n.surplusLeadership(loads, followed)
		if g == nil {
			continue
		}
		transfer, cancel := context.WithTimeout(ctx, resignTime)
		err := g.TransferLeadership(transfer, to)
		cancel()
		n.log.Info("balancing the leaders of Raft groups", "group", g.ID(), "to", to, "err", err)
		if err != nil {
			retry.Sleep(ctx, steadyAfter)
		}
	}
}

// countLoads returns the loads of the groups that this node leads now.
func (n *Node) countLoads(before map[uint32]*groupLoad) map[uint32]*groupLoad {
	loads := map[uint32]*groupLoad{}
	for _, g := range n.meta.Groups() {
		id := uint32(g.ID())
		demand := n.meta.TakeDemand(id)
		if !g.IsLeader() {
			continue
		}
		loads[id] = before[id]
		if loads[id] == nil {
			loads[id] = newGroupLoad()
		}
		loads[id].add(demand, n.zoneOf(n.id.Node), n.zoneOf)
	}
	return loads
}

func (n *Node) zoneOf(id placement.NodeID) string { return n.root.View().Node(id).GetZone() }

// surplusLeadership returns a group to hand over and its next leader, or nil.
func (n *Node) surplusLeadership(loads map[uint32]*groupLoad, followed map[uint32]time.Time) (surplus *raftgroup.Group, to placement.NodeID) {
	if !n.isRegistered() || n.root.Live().Age(time.Now()) > livenessValid {
		return nil, 0
	}
	rows := n.root.View().Groups()
	preferred := root.PreferredLeaders(rows)
	excess := 0
	for _, g := range n.meta.Groups() {
		id := uint32(g.ID())
		var byLoad placement.NodeID
		if l := loads[id]; l != nil {
			byLoad = l.leader(id, n.id.Node, rows, n.zoneOf)
		}
		switch want := placement.NodeID(preferred[id]); {
		case byLoad == n.id.Node:
		case byLoad != 0 && time.Since(followed[id]) > followPause && n.canLead(g, byLoad):
			followed[id] = time.Now()
			return g, byLoad
		case byLoad != 0 && n.zoneOf(byLoad) == n.zoneOf(n.id.Node): // it stands in for its neighbour
		case want == n.id.Node && !g.IsLeader():
			excess--
		case want != n.id.Node && g.IsLeader():
			excess++
			if n.canLead(g, want) {
				surplus, to = g, want
			}
		}
	}
	if excess <= 0 {
		return nil, 0
	}
	return surplus, to
}

// canLead reports whether a node is fit to take a group over.
func (n *Node) canLead(g *raftgroup.Group, node placement.NodeID) bool {
	state, since := n.root.Live().Node(node)
	return state == root.Up && n.Now().Sub(since) >= steadyAfter && g.CanLead(node)
}
