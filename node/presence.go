package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// presenceTimeout is how long a node has to say that it runs.
	presenceTimeout = 2 * time.Second
	// livenessValid is how long the root leader's last word on a node counts.
	livenessValid = 5 * time.Second
)

func (n *Node) servePresence(context.Context, fabric.Peer, *pb.Empty) (*pb.PresenceReply, error) {
	reply := &pb.PresenceReply{Run: n.guard.witness.run}
	for id := range n.disks.data.ByID() {
		reply.Disks = append(reply.Disks, uint32(id))
	}
	return reply, nil
}

// presence asks who runs at the registered address of a node. Without an answer, maybeUp says
// that the node may run all the same: its address does not refuse connections, and the root
// group's leader heard it within the last ten seconds.
func (m *member) presence(ctx context.Context, id placement.NodeID) (answer *pb.PresenceReply, maybeUp bool) {
	ctx, cancel := context.WithTimeout(ctx, presenceTimeout)
	defer cancel()
	answer, err := rpc.IdentityPresence.Call(ctx, m.fabric, id, nil)
	if err == nil {
		return answer, true
	}
	if store.ReasonOf(err) == store.ReasonRefused {
		return nil, false
	}
	live := m.root.Live()
	state, _ := live.Node(id)
	return nil, live.Age(time.Now()) < livenessValid && (state == root.Up || state == root.Suspect)
}

// checkDiskFree rejects a disk that its node has open: the one at hand is a copy, or is
// attached to two hosts.
func (m *member) checkDiskFree(ctx context.Context, d *pb.DiskRow) error {
	owner := placement.NodeID(d.Node)
	if m.root.View().Node(owner).GetRemoved() {
		return nil // no node takes its calls any more
	}
	answer, maybeUp := m.presence(ctx, owner)
	switch name := m.root.View().Node(owner).GetName(); {
	case slices.Contains(answer.GetDisks(), d.Id):
		return fmt.Errorf("disk %d is in use by node %s, which is up", d.Id, name)
	case answer == nil && (maybeUp || ctx.Err() != nil || m.root.Live().Age(time.Now()) > livenessValid):
		return fmt.Errorf("disk %d belongs to node %s, which is not known to be down", d.Id, name)
	}
	return nil
}
