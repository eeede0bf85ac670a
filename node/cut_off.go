package node

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// CutOff reports whether this node reaches no replica that serves, while the cluster may be serving
// without it: a majority of some group's voters is silent. A host that refuses connections is not
// silent, so the survivors of a lost quorum are not cut off, and neither is half of a cluster.
func (n *Node) CutOff(ctx context.Context) bool {
	heard := n.root.Live().Age(time.Now()) < 3*root.BeatInterval
	if heard && !slices.ContainsFunc(n.nodes(), n.router.Silent) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, presenceTimeout)
	defer cancel()
	groups := n.root.View().Groups()
	found := parallel.Map(len(groups), groups, func(g *pb.GroupRow) reach { return n.reachOf(ctx, g.Id) })
	return slices.Contains(found, majoritySilent) && !slices.Contains(found, serving)
}

// reach is what a node finds when it calls the voters of a group.
type reach int

const (
	idle           reach = iota // none serves, here or elsewhere
	serving                     // one that responds leads, or serves reads
	majoritySilent              // those that do not respond could have a leader
)

func (n *Node) reachOf(ctx context.Context, group uint32) reach {
	type answer struct{ serves, silent bool }
	voters := n.root.View().GroupNodes(group)
	answers := parallel.Map(len(voters), voters, func(voter placement.NodeID) answer {
		if n.router.Silent(voter) {
			return answer{silent: true}
		}
		role, err := raftgroup.AskRole(ctx, n.fabric, voter, raftgroup.GroupID(group))
		return answer{serves: role != raftgroup.Follows, silent: fabric.SilentNode(err) != 0 && store.ReasonOf(err) != store.ReasonRefused}
	})
	silent := 0
	for _, a := range answers {
		if a.serves {
			return serving
		}
		if a.silent {
			silent++
		}
	}
	if 2*silent > len(voters) {
		return majoritySilent
	}
	return idle
}

// linkReports describes the links that this node bypasses or has closed.
func (n *Node) linkReports() (reports []*pb.LinkReport) {
	for _, f := range n.router.Faults() {
		reports = append(reports, &pb.LinkReport{
			Peer: uint32(f.Peer), Via: uint32(f.Via), SmallPass: f.SmallPass, ForMs: time.Since(f.Since).Milliseconds(),
		})
	}
	return reports
}
