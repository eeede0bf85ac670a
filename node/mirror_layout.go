package node

import (
	"slices"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// voterLayout is what a sole voter must know of the map before it opens or restores its log. It is
// kept in the identity, of which the mirror has a copy.
type voterLayout struct {
	drainedPaths []string
	hasPeers     bool
}

// isDrained reports whether the disk that belongs at a path is retired or leaving, and serves no slot.
func (n *Node) isDrained(path string) bool {
	view := n.root.View()
	paths := view.Node(n.id.Node).GetPaths()
	i := slices.IndexFunc(paths, func(p *pb.DiskPath) bool { return p.Path == path })
	if i < 0 {
		return false
	}
	d := n.diskByUUID(paths[i].Uuid)
	if d == nil {
		return false
	}
	id := placement.DiskID(d.Id)
	if placement.AdminState(d.Admin) != placement.DiskRetired && !root.Leaves(view.Plan(), n.id.Node, id) {
		return false
	}
	return !n.data.Sound(path) || !slices.ContainsFunc(view.PGs(), func(pg *placement.PG) bool { return pg.Has(id) })
}

// recordLayout brings the identity up to date. Only then do revocations do without a drained disk.
func (n *Node) recordLayout() error {
	if !n.isReady() || !n.soleVoter() || n.ClusterVersion() < version.V4 {
		return nil
	}
	var drained []string
	for _, d := range n.Disks() {
		if n.isDrained(d.Path) {
			drained = append(drained, d.Path)
		}
	}
	hasPeers := slices.ContainsFunc(n.root.View().Nodes(), func(row *pb.NodeRow) bool { return nodeID(row) != n.id.Node && !row.Removed })
	if hasPeers == n.layout.hasPeers && slices.Equal(drained, n.layout.drainedPaths) {
		return nil
	}
	err := n.amend(func(id *Identity) {
		id.DrainedPaths = drained
		id.HasPeers = hasPeers
	})
	if err != nil {
		return err
	}
	n.layout = voterLayout{drainedPaths: drained, hasPeers: hasPeers}
	n.mirror.Forget(drained)
	return nil
}
