package node

import (
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
)

// replicas are the node's Raft replicas. [Node.openRaft] sets the fields.
type replicas struct {
	host       *raftgroup.Host
	rootServer *root.Server
	meta       *meta.Server
}

// Groups returns the node's replicas, that of the root group first.
func (r *replicas) Groups() []*raftgroup.Group {
	groups := r.meta.Groups()
	if g := r.rootServer.Raft(); g != nil {
		groups = append([]*raftgroup.Group{g}, groups...)
	}
	return groups
}

func (r *replicas) openGroup(id uint32, members []raftgroup.Member) error {
	if id == uint32(root.Group) {
		return r.rootServer.Open(members)
	}
	return r.meta.Open(id, members)
}

func (r *replicas) leadsRoot() bool {
	g := r.rootServer.Raft()
	return g != nil && g.IsLeader()
}
