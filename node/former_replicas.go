package node

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
)

// formerReplicaAge is how long a node keeps its replica of a metadata group that it has left. For
// that long the replica is recent enough to help a recovery.
const formerReplicaAge = time.Hour

// formerReplica is the state of a replica whose group's row does not list this node.
type formerReplica struct {
	since  time.Time
	leader *pb.ReplicaReport // of the previous round; may be nil
}

// deleteFormerReplicas deletes the replicas of the metadata groups that this node has left. They get
// no more entries, so they keep deleted rows and keys, and a recovery from one would bring those back.
func (n *Node) deleteFormerReplicas(ctx context.Context) {
	age := cmp.Or(n.opts.FormerReplicaAge, formerReplicaAge)
	former := map[raftgroup.GroupID]*formerReplica{}
	for retry.Sleep(ctx, age/10) == nil {
		for _, g := range n.meta.Groups() {
			switch r := former[g.ID()]; {
			case n.mayKeepReplica(g):
				delete(former, g.ID())
			case r == nil:
				former[g.ID()] = &formerReplica{since: time.Now()}
			case time.Since(r.since) >= age:
				if n.deleteIfRemoved(ctx, g, r) {
					delete(former, g.ID())
				}
			}
		}
	}
}

// mayKeepReplica reports whether the view gives any reason to keep a replica.
func (n *Node) mayKeepReplica(g *raftgroup.Group) bool {
	view := n.root.View()
	members := view.GroupNodes(uint32(g.ID()))
	return len(members) == 0 || slices.Contains(members, n.id.Node) || n.isOldCluster() || view.Cluster().CollectionHeld
}

// deleteIfRemoved deletes a replica if both the root group and its own have committed its removal.
func (n *Node) deleteIfRemoved(ctx context.Context, g *raftgroup.Group, r *formerReplica) (deleted bool) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	earlier := r.leader
	r.leader = leaderReports(health.Collect(ctx, n.fabric, n.root))[uint32(g.ID())]
	if n.root.Sync(ctx) != nil || n.mayKeepReplica(g) {
		return false
	}
	var members []uint32
	for _, id := range n.root.View().GroupNodes(uint32(g.ID())) {
		members = append(members, uint32(id))
	}
	if !votersCommitted(earlier, r.leader, members) || r.leader.Commit < g.Stats().Applied {
		return false
	}
	if err := n.meta.Destroy(uint32(g.ID())); err != nil {
		n.log.Warn("cannot delete the replica of a group that this node has left; restart the node", "group", g.ID(), "err", err)
		return false
	}
	n.log.Info("deleted the replica of a group that this node has left", "group", g.ID())
	return true
}

// votersCommitted reports whether two successive reports of a leader show that exactly these voters
// are committed. One report shows only its newest configuration, which another leader could still drop.
func votersCommitted(earlier, later *pb.ReplicaReport, voters []uint32) bool {
	has := func(r *pb.ReplicaReport) bool {
		return r != nil && len(r.Voters) == len(voters) && len(root.Without(r.Voters, voters)) == 0
	}
	return has(earlier) && has(later) && earlier.Term == later.Term && later.Commit >= earlier.Last
}
