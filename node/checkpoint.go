package node

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
)

// checkpointInterval is how often a node whose Raft log grows advances its counters. An image
// that is younger than this may pass for the node itself.
const checkpointInterval = 500 * time.Millisecond

// ErrRestart is passed to [Options.OnFatal] by a node that has to be closed and opened again.
var ErrRestart = errors.New("the node was started from an old disk image; restart it to copy its metadata from the other nodes")

// checkpoints advances and announces the counters while the Raft log changes, and ends an
// incarnation that turns out to be an old image.
func (n *Node) checkpoints(ctx context.Context) {
	var logged uint64
	var announcing sync.Map // the peers with a handshake under way
	for failing := false; ctx.Err() == nil; retry.Sleep(ctx, checkpointInterval) {
		if outdated, duplicate := n.witness.standing(n.incarnation); duplicate {
			return
		} else if outdated {
			n.retireImage(ctx)
			return
		}
		var peers []placement.NodeID
		if _, written := n.host.LogWrites(); n.witness.takeNewcomer() || written != logged {
			peers, logged = n.fellowMembers(), written
		}
		err := n.witness.save(peers)
		if err != nil && !failing {
			n.log.Warn("cannot advance the counters that detect a start from an old disk image", "err", err)
		}
		failing = err != nil
		for _, peer := range peers {
			if _, busy := announcing.LoadOrStore(peer, true); !busy {
				n.running.Go(func() {
					defer announcing.Delete(peer)
					n.announce(ctx, peer, handshakeTimeout)
				})
			}
		}
	}
}

func (n *Node) announce(ctx context.Context, peer placement.NodeID, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_ = n.handshake(ctx, peer, false) // a peer that is away gets the counter with its next handshake
}

// lastCheckpoint makes every image of the running node an old one. A full disk or a peer that
// is away does not fail the stop.
func (n *Node) lastCheckpoint() error {
	if n.killed.Load() || n.excluded() {
		return nil
	}
	peers := n.fellowMembers()
	if err := n.witness.save(peers); err != nil {
		n.log.Warn("cannot write the final checkpoint", "err", err)
		return nil
	}
	var wg sync.WaitGroup
	for _, peer := range peers {
		if n.witness.trustedRun(peer) != 0 {
			wg.Go(func() { n.announce(context.Background(), peer, checkpointInterval) })
		}
	}
	wg.Wait()
	return nil
}

// fellowMembers returns the other nodes of this node's Raft groups.
func (n *Node) fellowMembers() (peers []placement.NodeID) {
	for _, g := range n.Groups() {
		for _, m := range g.Members() {
			if m.Node != n.id.Node && !slices.Contains(peers, m.Node) {
				peers = append(peers, m.Node)
			}
		}
	}
	return peers
}

// markOutdated takes this incarnation out of Raft, now and at later starts.
func (n *Node) markOutdated() {
	if !n.witness.setOutdated(n.incarnation) {
		return
	}
	n.log.Error("this node was started from an old disk image: its peers have seen a newer state of it, so it does not vote")
	if err := n.witness.save(nil); err != nil {
		n.log.Warn("cannot record that this node was started from an old disk image", "err", err)
	}
}

// retireImage gives up the metadata of an old image, but only once each of its groups has a
// leader without it. If a majority was rolled back, their logs are all there is.
func (n *Node) retireImage(ctx context.Context) {
	reported := false
	for round := 0; ctx.Err() == nil; round++ {
		reported = reported || n.reportOutdated(ctx)
		i := slices.IndexFunc(n.host.Stored(), func(g raftgroup.GroupID) bool { return !n.ledByOther(ctx, g) })
		if i < 0 && ctx.Err() == nil {
			break
		}
		if round%60 == 10 {
			n.log.Warn("this node was started from an old disk image and is waiting for its Raft groups to elect leaders: start the other nodes. If the whole cluster was rolled back, " +
				"stop all nodes and delete " + witnessFile + " in the directory of each")
		}
		retry.Sleep(ctx, time.Second)
	}
	if ctx.Err() != nil {
		return
	}
	inc, err := newIncarnation()
	if err == nil {
		err = n.amend(func(id *Identity) { id.succeed(inc); id.Discard = true })
	}
	if err == nil {
		err = ErrRestart
	}
	n.fatal(err)
}

// reportOutdated has one peer put the start of this old image into the audit.
func (n *Node) reportOutdated(ctx context.Context) bool {
	return slices.ContainsFunc(n.knownPeers(), func(peer placement.NodeID) bool {
		ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
		defer cancel()
		req := n.handshakeRequest(peer)
		req.Outdated = true
		_, err := rpc.IdentityHandshake.Call(ctx, n.fabric, peer, req)
		return n.checkRejected(err) == nil
	})
}

func (n *Node) ledByOther(ctx context.Context, g raftgroup.GroupID) bool {
	peers := slices.Concat(n.knownPeers(), n.nodes())
	slices.Sort(peers)
	peers = slices.Compact(peers)
	ctx, cancel := context.WithTimeout(ctx, presenceTimeout)
	defer cancel()
	leads := make([]bool, len(peers))
	var wg sync.WaitGroup
	for i, peer := range peers {
		wg.Go(func() {
			if role, err := raftgroup.AskRole(ctx, n.fabric, peer, g); err == nil && role == raftgroup.Leads && peer != n.id.Node {
				leads[i] = true
				cancel()
			}
		})
	}
	wg.Wait()
	return slices.Contains(leads, true)
}
