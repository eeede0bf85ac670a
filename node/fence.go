package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/route"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// reasonRemoved marks the error that a removed node gets for each of its calls.
const reasonRemoved = "removed"

// givenUpHint is in that error if a recovery removed the node.
const givenUpHint = "`cairn recover` gave it up as lost"

// fence is the node's RPC transport. It passes no call to or from a removed node, and none at all
// once this node is removed.
type fence struct {
	fabric.Fabric
	removed atomic.Pointer[[]placement.NodeID] // sorted
	givenUp givenUp
	history history
	// expelled is called when a peer says that this node is removed, by a recovery or otherwise.
	expelled func(givenUp bool)
	// checkRelease returns why a peer's release must not make or get a call, or nil.
	checkRelease func(context.Context, placement.NodeID, fabric.Method) error
}

func (f *fence) blocks(id placement.NodeID) bool {
	_, found := slices.BinarySearch(*f.removed.Load(), id)
	return found
}

// without returns the nodes that are not removed.
func (f *fence) without(nodes []placement.NodeID) []placement.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), f.blocks)
}

func (f *fence) removedError(id placement.NodeID) *store.Error {
	e := &store.Error{
		Op: "call", Kind: store.KindUnavailable, Reason: reasonRemoved, Resource: fmt.Sprintf("node %d", id),
		Err: errors.New("it was removed from the cluster"),
	}
	if f.givenUp.has(id) {
		e.Hint = givenUpHint
	}
	return e
}

// rejects returns why no call passes between this node and a peer, or nil.
func (f *fence) rejects(peer placement.NodeID) error {
	switch {
	case f.blocks(f.Self()):
		return f.removedError(f.Self())
	case f.blocks(peer):
		return f.removedError(peer)
	}
	return nil
}

// Call implements [fabric.Fabric].
func (f *fence) Call(ctx context.Context, to placement.NodeID, m fabric.Method, req *fabric.Message) (*fabric.Message, error) {
	if err := f.rejects(to); err != nil {
		return nil, err
	}
	if err := f.checkRelease(ctx, to, m); err != nil {
		return nil, err
	}
	reply, err := f.Fabric.Call(ctx, to, m, req)
	if err == nil && f.blocks(to) { // a vote or an acknowledgement that was on its way must not count
		reply.Release()
		return nil, store.Errorf(store.KindTimeout, "call", "node %d was removed during the call", to)
	}
	if !f.blocks(to) {
		f.check(err)
		f.history.check(to, err)
	}
	return reply, err
}

// check stops the node if err says that it is removed. A peer may also pass on such an error
// about another node.
func (f *fence) check(err error) {
	if e, ok := errors.AsType[*store.Error](err); ok && e.Reason == reasonRemoved && e.Resource == f.removedError(f.Self()).Resource {
		f.expelled(e.Hint == givenUpHint)
	}
}

// Handle implements [fabric.Fabric].
func (f *fence) Handle(m fabric.Method, h fabric.Handler) {
	f.Fabric.Handle(m, func(ctx context.Context, from fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
		if err := f.rejects(from.Node); err != nil {
			return nil, err
		}
		// The root group rejects the registration of an older release itself, which stops that node.
		registers := m == rpc.RootPropose.Number && root.Registration(req) != nil
		if !registers {
			if err := f.checkRelease(ctx, from.Node, m); err != nil {
				return nil, err
			}
		}
		if err := f.history.admits(from.Node, m, req); err != nil {
			return nil, err
		}
		reply, err := h(ctx, from, req)
		if err == nil && f.blocks(from.Node) { // recovery has not seen what this would acknowledge
			reply.Release()
			return nil, f.removedError(from.Node)
		}
		return reply, err
	})
}

// openFence puts the fence around the node's transport, unless the node itself is removed or
// is from before a restore.
func (n *Node) openFence() error {
	if slices.Contains(n.id.Removed, n.id.Node) {
		_, givenUp := n.id.GivenUp[n.id.Node]
		return n.expelledError(givenUp)
	}
	if err := n.checkIdentityIsCurrent(); err != nil {
		return err
	}
	n.fence = &fence{expelled: n.expel, checkRelease: n.guard.checkRelease}
	n.fence.removed.Store(new(slices.Clone(n.id.Removed)))
	n.fence.givenUp.since = n.started
	n.fence.givenUp.wake = make(chan struct{}, 1)
	n.fence.givenUp.load(n.id)
	n.fence.history.followed.Store(uint32(n.id.History))
	n.fence.history.news = make(chan sighting, 1)
	n.router = route.New(n.opts.Fabric, n.fence.blocks)
	n.fence.Fabric = n.router
	n.fabric = n.fence
	return nil
}

// fenceOff durably ends all calls to and from the nodes.
func (n *Node) fenceOff(nodes []placement.NodeID) error {
	if !slices.ContainsFunc(nodes, func(id placement.NodeID) bool { return !n.fence.blocks(id) }) {
		return nil
	}
	n.fencing.Lock()
	defer n.fencing.Unlock()
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(*n.fence.removed.Load(), nodes))))
	if err := n.stored.amend(func(id *Identity) { id.Removed = all }); err != nil {
		return fmt.Errorf("record the removed nodes: %w", err)
	}
	n.fence.removed.Store(&all)
	return nil
}

// followRemovals fences the nodes that the cluster map calls removed.
func (n *Node) followRemovals() {
	var removed []placement.NodeID
	for _, row := range n.root.View().RemovedNodes() {
		removed = append(removed, nodeID(row))
	}
	if slices.Contains(removed, n.id.Node) {
		n.expel(false)
	} else if err := n.fenceOff(removed); err != nil {
		n.log.Warn("cannot fence removed nodes", "err", err)
	}
}

// expel stops this node for good.
func (n *Node) expel(givenUp bool) {
	if n.expelled.Swap(true) {
		return
	}
	var noted error
	if givenUp {
		noted = n.amendGivenUp(func(id *Identity) { id.GivenUp[id.Node] = "" })
	}
	n.fatal(errors.Join(n.expelledError(givenUp), noted, n.fenceOff([]placement.NodeID{n.id.Node})))
}

func (n *Node) expelledError(givenUp bool) error {
	const reuse = "to use them again, join this host with a new token, a new --dir and the same disks, and run `cairn disk reopen` for each"
	if givenUp {
		return conflict("run node",
			fmt.Errorf("node %s was removed from the cluster: `cairn recover` gave it up as lost and the other nodes went on without it, so its data is out of date", n.id.Name),
			"keep its directory and its disks, which may have the only copy of writes that the recovery lost; "+reuse)
	}
	return conflict("run node", fmt.Errorf("node %s was removed from the cluster", n.id.Name),
		"keep its disks until `cairn status` reports the cluster healthy; "+reuse)
}
