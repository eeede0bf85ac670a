package raftgroup

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Role is what a replica says that it can do for its group.
type Role uint8

// The roles. The numbers go over the wire.
const (
	Follows Role = 0 // also if the node has no replica
	Leads   Role = 1
	Reads   Role = 2 // the group has no majority, and this replica serves [Group.Read]
)

// AskRole asks a node for the role of its replica of a group. A leader that was
// replaced may say that it leads for up to a heartbeat timeout more, as long as its
// lease lasts: the answer tells whom to ask, and nothing about rows.
// Any caller may ask; it needs not know the node's incarnation.
func AskRole(ctx context.Context, f fabric.Fabric, node placement.NodeID, g GroupID) (Role, error) {
	reply, err := rpc.RaftLeads.Call(ctx, f, node, appendGroup([]byte{wireFormat}, g))
	if err != nil {
		return Follows, err
	}
	if len(reply) != 1 {
		return Follows, store.Errorf(store.KindInternal, "ask who leads", "reply of %d bytes from node %d", len(reply), node)
	}
	return Role(reply[0]), nil
}

// serveLeads answers from memory, so that a host with a busy disk answers at
// once. One whose disk failed leads nothing any more.
func (h *Host) serveLeads(_ context.Context, _ fabric.Peer, req []byte) ([]byte, error) {
	d := &decoder{b: req}
	if f := d.u8(); f != wireFormat {
		return nil, &store.Error{Op: "ask who leads", Kind: store.KindUnknownFormat, Resource: fmt.Sprintf("format %d", f)}
	}
	id := GroupID(d.u32())
	if err := malformed(d); err != nil {
		return nil, err
	}
	role := Follows
	switch g := h.Group(id); {
	case g == nil || !g.started.Load() || g.usable() != nil:
	case g.raft.State() == raft.Leader:
		role = Leads
	case g.fellows() != nil:
		role = Reads
	}
	return []byte{byte(role)}, nil
}
