package node

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
)

// A node can lead and be of no use: it reaches its followers, so it stays their
// leader, but they and the gateways do not reach it, as behind a firewall that
// lets calls through in one direction. Raft does not notice. Such a node hands
// over what it leads.

// handOver gives away the leaderships that this node should not have.
func (n *Node) handOver(ctx context.Context) {
	for _, g := range n.Groups() {
		if !g.IsLeader() || countVoters(g.Members()) < 2 || !n.cutOff(g) {
			continue
		}
		to := n.successor(g)
		n.log.Warn("other nodes cannot reach this one; transferring leadership of a Raft group", "group", g.ID(), "to", to)
		tctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		if err := g.TransferLeadership(tctx, to); err != nil && ctx.Err() == nil {
			n.log.Warn("leadership transfer failed", "group", g.ID(), "err", err)
		}
		cancel()
	}
}

// resignTime bounds [Node.Resign]. What is not handed over by then is left to an election.
const resignTime = 3 * time.Second

// Resign hands all of the node's Raft leaderships to other voters, so that a planned stop
// costs no election timeout. The node goes on as a follower.
func (n *Node) Resign() {
	ctx, cancel := context.WithTimeout(context.Background(), resignTime)
	defer cancel()
	n.host.Leave()
	var wg sync.WaitGroup
	for _, g := range n.Groups() {
		if leader, _ := g.Leader(); leader != n.id.Node || countVoters(g.Members()) < 2 {
			continue
		}
		wg.Go(func() {
			if err := g.TransferLeadership(ctx, 0); err != nil {
				n.log.Info("a group was not handed over; it elects a new leader", "group", g.ID(), "err", err)
				return
			}
			awaitLeader(ctx, g)
		})
	}
	wg.Wait()
}

// awaitLeader waits until a replica has heard from a leader: the successor may need its vote.
func awaitLeader(ctx context.Context, g *raftgroup.Group) {
	for _, known := g.Leader(); !known && ctx.Err() == nil; _, known = g.Leader() {
		retry.Sleep(ctx, 5*time.Millisecond)
	}
}

// cutOff reports whether others cannot reach this node. The root's leader does
// not hear their accusations, nor their beats. Every other node hears of it with
// the answer to its beat: one that spoke just now is suspect only if accused.
// A node without descriptors keeps its connections, but no node that restarts reaches it.
func (n *Node) cutOff(g *raftgroup.Group) bool {
	if fabric.Starved(n.fabric) {
		return true
	}
	if g.ID() == root.Group && n.rootServer.Deaf(n.id.Node) {
		return true
	}
	live := n.root.Live()
	state, _ := live.Node(n.id.Node)
	return state == root.Suspect && live.Age(time.Now()) < 2*root.BeatInterval
}

// successor returns another voter that is up; 0, which lets Raft choose, if none
// is known.
func (n *Node) successor(g *raftgroup.Group) placement.NodeID {
	for _, m := range g.Members() {
		if state, _ := n.root.Live().Node(m.Node); m.Voter && m.Node != n.id.Node && state == root.Up {
			return m.Node
		}
	}
	return 0
}
