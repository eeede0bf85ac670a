package node

import (
	"slices"

	pb "github.com/cairn-storage/cairn/proto"
)

// savedMap is the part of the cluster map that was last made durable. A view replaces a row that
// changes, so equal pointers mean equal rows.
type savedMap struct {
	nodes  []*pb.NodeRow
	groups []*pb.GroupRow
}

// saveMap flushes the metadata in the background after the nodes or the Raft groups have changed.
// A replica that restarts without a quorum applies no log, and recovery needs to know both.
func (n *Node) saveMap(saved *savedMap) {
	view := n.root.View()
	nodes, groups := view.Nodes(), view.Groups()
	if len(groups) == 0 || slices.Equal(nodes, saved.nodes) && slices.Equal(groups, saved.groups) {
		return
	}
	if epoch, _ := view.Epoch(); n.rootServer.Epoch() < epoch {
		return // the view came from another replica, and the local one does not have the rows yet
	}
	if err := n.host.StartFlush(); err != nil {
		n.log.Debug("cannot flush the cluster map", "err", err)
		return
	}
	saved.nodes, saved.groups = nodes, groups
}
