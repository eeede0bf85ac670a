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
// its share.
func (n *Node) balanceLeaders(ctx context.Context) {
	for retry.Sleep(ctx, balanceInterval) == nil {
		g, to := n.surplusLeadership()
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

// surplusLeadership returns a group to hand over and its preferred leader, or nil.
func (n *Node) surplusLeadership() (surplus *raftgroup.Group, to placement.NodeID) {
	if !n.isRegistered() || n.root.Live().Age(time.Now()) > livenessValid {
		return nil, 0
	}
	preferred := root.PreferredLeaders(n.root.View().Groups())
	excess := 0
	for _, g := range n.meta.Groups() {
		want := placement.NodeID(preferred[uint32(g.ID())])
		switch state, since := n.root.Live().Node(want); {
		case want == n.id.Node && !g.IsLeader():
			excess--
		case want != n.id.Node && g.IsLeader():
			excess++
			if state == root.Up && n.Now().Sub(since) >= steadyAfter && g.CanLead(want) {
				surplus, to = g, want
			}
		}
	}
	if excess <= 0 {
		return nil, 0
	}
	return surplus, to
}
