package node

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/root"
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
	_, err := n.host.StartFlush()
	n.track("metadata-flush").Note(err)
	if err != nil {
		n.log.Debug("cannot flush the cluster map", "err", err)
		return
	}
	saved.nodes, saved.groups = nodes, groups
}

const (
	// accessFlushPause limits the flushes of saveAccess, which write the rows of all groups.
	accessFlushPause = time.Second
	// replicaLagPause is how often saveAccess looks whether the local replica has reached the view.
	replicaLagPause = 250 * time.Millisecond
)

// saveAccess flushes the metadata after credentials or policies have changed. Otherwise a replica
// that restarts without a quorum would admit keys and sessions that it had seen revoked.
func (n *Node) saveAccess(ctx context.Context) {
	for ctx.Err() == nil {
		view := n.root.View()
		_, changed := view.Epoch()
		changes := view.AccessChanges()
		if changes == n.savedAccess.Load() || !slices.Contains(view.GroupNodes(uint32(root.Group)), n.id.Node) {
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		epoch, _ := view.Epoch() // read last, so that it covers the changes
		if n.rootServer.Epoch() < epoch {
			retry.Sleep(ctx, replicaLagPause)
			continue
		}
		if n.flushRows(ctx) {
			n.savedAccess.Store(changes)
		}
		retry.Sleep(ctx, accessFlushPause)
	}
}

// flushRows reports whether the metadata became durable. It outwaits a full disk, because flushes
// that pile up would stall all writes.
func (n *Node) flushRows(ctx context.Context) bool {
	flushed, err := n.host.StartFlush()
	n.track("metadata-flush").Note(err)
	if err != nil {
		n.log.Debug("cannot flush credentials and policies", "err", err)
		return false
	}
	select {
	case <-flushed:
		return true
	case <-ctx.Done():
		return false
	}
}
