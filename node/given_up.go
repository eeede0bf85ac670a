package node

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// A node that a recovery gave up may only have been cut off. It stops when a survivor rejects one of
// its calls. It may never make one, so the survivors also call it, past the fence, until it has
// responded. If it has removed the caller too, the cluster has split: neither half can know which
// one is to go on, so both keep serving and report it.

const (
	// The survivors call every minNotice at first. The interval grows to maxNotice within an hour.
	minNotice = 2 * time.Second
	maxNotice = time.Minute
)

// givenUp is the node's copy of [Identity.GivenUp] and [Identity.SplitFrom].
type givenUp struct {
	mu    sync.Mutex
	addrs map[placement.NodeID]string
	split []placement.NodeID
	since time.Time     // of the last recovery, or of the start
	wake  chan struct{} // signals a recovery
}

func (g *givenUp) load(id *Identity) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.addrs, g.split = maps.Clone(id.GivenUp), slices.Clone(id.SplitFrom)
}

func (g *givenUp) has(id placement.NodeID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, ok := g.addrs[id]
	return ok
}

// survivor reports whether this node has taken part in a recovery.
func (g *givenUp) survivor() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.addrs) > 0
}

// restart makes the notices frequent again.
func (g *givenUp) restart() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.since = time.Now()
	select {
	case g.wake <- struct{}{}:
	default:
	}
}

// due returns the nodes that have not stopped for certain, and the pause before the next notices.
func (g *givenUp) due() (map[placement.NodeID]string, time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	addrs := maps.Clone(g.addrs)
	maps.DeleteFunc(addrs, func(_ placement.NodeID, addr string) bool { return addr == "" })
	return addrs, min(max(time.Since(g.since)/60, minNotice), maxNotice)
}

func (g *givenUp) splitFrom() (nodes []uint32) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, id := range g.split {
		nodes = append(nodes, uint32(id))
	}
	return nodes
}

// amendGivenUp is [Node.amend] for the fields that [givenUp] copies.
func (n *Node) amendGivenUp(change func(*Identity)) error {
	return n.stored.amend(func(id *Identity) {
		if id.GivenUp == nil {
			id.GivenUp = map[placement.NodeID]string{}
		}
		change(id)
		n.fence.givenUp.load(id)
	})
}

// giveUp is a survivor's second step of a recovery. No lost node responded to the first, so it also
// ends the report of a split.
func (n *Node) giveUp(nodes []placement.NodeID, era store.Era) error {
	addrs, _ := n.addresses.snapshot()
	err := n.amendGivenUp(func(id *Identity) {
		for _, node := range nodes {
			id.GivenUp[node] = cmp.Or(addrs[node], n.root.View().Node(node).GetAddr(), id.GivenUp[node])
		}
		id.SplitFrom = nil
	})
	if err == nil {
		err = n.recordHistory(era)
	}
	if err != nil {
		return fmt.Errorf("record the lost nodes: %w", err)
	}
	n.disks.markDisksGivenUp()
	defer n.fence.givenUp.restart()
	return n.fenceOff(nodes)
}

// notifyGivenUp calls the given-up nodes until ctx ends.
func (n *Node) notifyGivenUp(ctx context.Context) {
	g := &n.fence.givenUp
	for ctx.Err() == nil {
		addrs, pause := g.due()
		if len(addrs) == 0 {
			pause = time.Hour
		}
		var calls sync.WaitGroup
		for id, addr := range addrs {
			reused := slices.ContainsFunc(n.root.View().Nodes(), func(r *pb.NodeRow) bool { return nodeID(r) != id && r.Addr == addr })
			if n.fence.blocks(id) && !n.expelled.Load() && !reused {
				calls.Go(func() { n.notify(ctx, id, addr) })
			}
		}
		calls.Wait()
		_ = retry.SleepOrWake(ctx, pause, g.wake) // the loop sees the context
	}
}

// notify tells a node that it was given up.
func (n *Node) notify(ctx context.Context, id placement.NodeID, addr string) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	removed, err := n.callPastFence(ctx, id, addr)
	if err != nil {
		return
	}
	if slices.Contains(removed.Nodes, uint32(n.id.Node)) {
		n.noteSplit(id)
		return
	}
	n.log.Warn("a node that was given up as lost was still running, and has stopped", "peer", id, "addr", addr)
	if err := n.amendGivenUp(func(self *Identity) { self.GivenUp[id] = "" }); err != nil {
		n.log.Warn("cannot record that a given-up node has stopped", "err", err)
	}
}

// callPastFence keeps no connection, which would be redialed every second.
func (n *Node) callPastFence(ctx context.Context, id placement.NodeID, addr string) (*pb.LostNodes, error) {
	if n.opts.Credentials == nil {
		return rpc.IdentityGivenUp.Call(ctx, n.opts.Fabric, id, nil)
	}
	config := n.opts.Credentials.TLS()
	config.ServerName = fabric.NodeName(id)
	return rpc.IdentityGivenUp.CallAddr(ctx, addr, config, nil)
}

// serveGivenUp responds with the caller's number if this node has removed it too. Otherwise it
// responds once this node has durably stopped.
func (n *Node) serveGivenUp(_ context.Context, from fabric.Peer, _ *pb.Empty) (*pb.LostNodes, error) {
	if n.fence.blocks(from.Node) && !n.expelled.Load() {
		n.noteSplit(from.Node)
		return &pb.LostNodes{Nodes: []uint32{uint32(from.Node)}}, nil
	}
	if n.expel(true); !n.fence.blocks(n.id.Node) {
		return nil, store.Errorf(store.KindUnavailable, "stop node", "it has not recorded its removal yet")
	}
	return &pb.LostNodes{}, nil
}

// noteSplit durably records that a removed node runs in a cluster of its own.
func (n *Node) noteSplit(peer placement.NodeID) {
	if slices.Contains(n.fence.givenUp.splitFrom(), uint32(peer)) {
		return
	}
	n.log.Error("the cluster has split: a node that was removed here runs in a cluster that has removed this one; see `cairn doctor`", "peer", peer)
	err := n.amendGivenUp(func(id *Identity) {
		id.SplitFrom = slices.Compact(slices.Sorted(slices.Values(append(id.SplitFrom, peer))))
	})
	if err != nil {
		n.log.Warn("cannot record the split", "err", err)
	}
}
