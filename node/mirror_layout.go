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

// diskRowAt returns the disk that belongs at a path, or nil. It reads no disk.
func (n *Node) diskRowAt(path string) *pb.DiskRow {
	paths := n.root.View().Node(n.id.Node).GetPaths()
	i := slices.IndexFunc(paths, func(p *pb.DiskPath) bool { return p.Path == path })
	if i < 0 {
		return nil
	}
	return n.diskByUUID(paths[i].Uuid)
}

// isLeaving reports whether the plan drains the disk that belongs at a path.
func (n *Node) isLeaving(path string) bool {
	d := n.diskRowAt(path)
	return d != nil && root.Leaves(n.root.View().Plan(), n.id.Node, placement.DiskID(d.Id))
}

// isDrained reports whether the disk that belongs at a path is retired or leaving, and serves no slot.
func (n *Node) isDrained(path string) bool {
	d := n.diskRowAt(path)
	if d == nil || placement.AdminState(d.Admin) != placement.DiskRetired && !n.isLeaving(path) {
		return false
	}
	id := placement.DiskID(d.Id)
	return !n.data.Sound(path) || !slices.ContainsFunc(n.root.View().PGs(), func(pg *placement.PG) bool { return pg.Has(id) })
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
	if len(drained) == len(n.Disks()) { // no other disk could store a revocation
		drained = nil
	}
	hasPeers := slices.ContainsFunc(n.root.View().Nodes(), func(row *pb.NodeRow) bool { return nodeID(row) != n.id.Node && !row.Removed })
	if hasPeers == n.layout.hasPeers && slices.Equal(drained, n.layout.drainedPaths) {
		return nil
	}
	n.mirror.SetDrained(n.layout.drainedPaths, drained)
	err := n.amend(func(id *Identity) {
		id.DrainedPaths = drained
		id.HasPeers = hasPeers
	})
	if err != nil {
		return err
	}
	n.layout = voterLayout{drainedPaths: drained, hasPeers: hasPeers}
	n.mirror.SetDrained(drained, drained)
	return nil
}
