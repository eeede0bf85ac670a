package node

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// checkpointInterval is how often a node whose Raft log grows advances its counters. An image
// that is younger than this may pass for the node itself.
const checkpointInterval = 500 * time.Millisecond

// ErrRestart is passed to [Options.OnFatal] by a node that has to be closed and opened again.
var ErrRestart = errors.New("the node was started from an old disk image; restart it to copy its metadata from the other nodes")

// checkpoints advances and announces the counters while the Raft log changes, and ends an
// incarnation that turns out to be an old image.
func (g *identityGuard) checkpoints(ctx context.Context) {
	var logged uint64
	var announcing sync.Map // the peers with a handshake under way
	for failing := false; ctx.Err() == nil; retry.Sleep(ctx, checkpointInterval) {
		if outdated, duplicate := g.witness.standing(g.incarnation); duplicate {
			return
		} else if outdated {
			g.retireImage(ctx)
			return
		}
		var peers []placement.NodeID
		if _, written := g.replicas.host.LogWrites(); g.witness.takeNewcomer() || written != logged {
			peers, logged = g.fellowMembers(), written
		}
		err := g.witness.save(peers)
		if err != nil && !failing {
			g.log.Warn("cannot advance the counters that detect a start from an old disk image", "err", err)
		}
		failing = err != nil
		g.track("peer-counters").Note(err)
		for _, peer := range peers {
			if _, busy := announcing.LoadOrStore(peer, true); !busy {
				g.running.Go(func() {
					defer announcing.Delete(peer)
					g.announce(ctx, peer, handshakeTimeout)
				})
			}
		}
	}
}

func (g *identityGuard) announce(ctx context.Context, peer placement.NodeID, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_ = g.handshake(ctx, peer, false) // a peer that is away gets the counter with its next handshake
}

// lastCheckpoint makes every image of the running node an old one. A full disk or a peer that
// is away does not fail the stop.
func (g *identityGuard) lastCheckpoint() error {
	if g.killed.Load() || g.excluded() {
		return nil
	}
	peers := g.fellowMembers()
	if err := g.witness.save(peers); err != nil {
		g.log.Warn("cannot write the final checkpoint", "err", err)
		return nil
	}
	var wg sync.WaitGroup
	for _, peer := range peers {
		if g.witness.trustedRun(peer) != 0 {
			wg.Go(func() { g.announce(context.Background(), peer, checkpointInterval) })
		}
	}
	wg.Wait()
	return nil
}

// fellowMembers returns the other nodes of this node's Raft groups.
func (g *identityGuard) fellowMembers() (peers []placement.NodeID) {
	for _, group := range g.replicas.Groups() {
		for _, m := range group.Members() {
			if m.Node != g.id.Node && !slices.Contains(peers, m.Node) {
				peers = append(peers, m.Node)
			}
		}
	}
	return peers
}

// markOutdated takes this incarnation out of Raft, now and at later starts.
func (g *identityGuard) markOutdated() {
	if !g.witness.setOutdated(g.incarnation) {
		return
	}
	g.log.Error("this node was started from an old disk image: its peers have seen a newer state of it, so it does not vote")
	if err := g.witness.save(nil); err != nil {
		g.log.Warn("cannot record that this node was started from an old disk image", "err", err)
	}
}

var errAwaitsLeaders = errors.New("this node was started from an old disk image and is waiting for its Raft groups to elect leaders: " +
	"start the other nodes. If the whole cluster was rolled back, stop all nodes and delete " + witnessFile + " in the directory of each")

// retireImage gives up the metadata of an old image, but only once each of its groups has a
// leader without it. If a majority was rolled back, their logs are all there is.
func (g *identityGuard) retireImage(ctx context.Context) {
	reported := false
	for round := 0; ctx.Err() == nil; round++ {
		reported = reported || g.reportOutdated(ctx)
		i := slices.IndexFunc(g.replicas.host.Stored(), func(group raftgroup.GroupID) bool { return !g.ledByOther(ctx, group) })
		if i < 0 && ctx.Err() == nil {
			break
		}
		retry.Track(g.retries, store.WorkNodeStart, "an old disk image").Note(errAwaitsLeaders)
		if round%60 == 10 {
			g.log.Warn(errAwaitsLeaders.Error())
		}
		retry.Sleep(ctx, time.Second)
	}
	if ctx.Err() != nil {
		return
	}
	inc := newIncarnation()
	err := g.stored.amend(func(id *Identity) { id.succeed(inc); id.Discard = true })
	if err == nil {
		err = ErrRestart
	}
	g.fatal(err)
}

// reportOutdated has one peer put the start of this old image into the audit.
func (g *identityGuard) reportOutdated(ctx context.Context) bool {
	return slices.ContainsFunc(g.knownPeers(), func(peer placement.NodeID) bool {
		ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
		defer cancel()
		req := g.handshakeRequest(peer)
		req.Outdated = true
		_, err := rpc.IdentityHandshake.Call(ctx, g.fabric, peer, req)
		return g.checkRejected(err) == nil
	})
}

func (g *identityGuard) ledByOther(ctx context.Context, group raftgroup.GroupID) bool {
	peers := slices.Concat(g.knownPeers(), g.nodes())
	slices.Sort(peers)
	peers = slices.Compact(peers)
	ctx, cancel := context.WithTimeout(ctx, presenceTimeout)
	defer cancel()
	leads := parallel.Map(len(peers), peers, func(peer placement.NodeID) bool {
		role, err := raftgroup.AskRole(ctx, g.fabric, peer, group)
		if err != nil || role != raftgroup.Leads || peer == g.id.Node {
			return false
		}
		cancel()
		return true
	})
	return slices.Contains(leads, true)
}
