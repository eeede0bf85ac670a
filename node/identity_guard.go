package node

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// identityGuard keeps clones and old images of a node out of Raft. See "Clones and old images" in
// the package's comment.
type identityGuard struct {
	*member
	replicas *replicas

	// Both are set when the log is opened.
	witness     *witness
	incarnation string // in hex
}

// syncTimeout bounds one attempt to reach the root group during the start.
const syncTimeout = 3 * time.Second

// start begins to answer handshakes and to announce checkpoints.
func (g *identityGuard) start(ctx context.Context) {
	g.witness.seeds = g.seeds()
	rpc.IdentityHandshake.Handle(g.fabric, g.serveHandshake)
	g.onClose(g.lastCheckpoint)
	g.running.Go(func() { g.checkpoints(ctx) })
}

// confirm brings the view up to date, and has the root group's replicas check that this
// process is neither a clone nor an old image.
func (g *identityGuard) confirm(ctx context.Context) error {
	sctx, cancel := context.WithTimeout(ctx, syncTimeout)
	syncErr := g.root.Sync(sctx)
	cancel()
	if syncErr != nil {
		syncErr = store.Errorf(store.KindUnavailable, "read the cluster's map", "%w", syncErr)
	}
	row := g.root.View().Node(g.id.Node)
	moved := row != nil && row.Addr != g.cfg.Advertise
	if moved {
		if err := g.probeFormerAddress(ctx, row.Addr); err != nil {
			return err
		}
	}
	confirmed, err := g.greet(ctx, moved)
	err = cmp.Or(err, syncErr)
	if err != nil {
		return err
	}
	if !confirmed && !g.replicas.leadsRoot() {
		return store.Errorf(store.KindUnavailable, "start node", "no replica of the root Raft group completed a handshake")
	}
	if row != nil && len(g.id.Former) == 0 && !bytes.Equal(row.Incarnation, g.id.Incarnation[:]) {
		g.markOutdated()
	}
	if g.excluded() {
		return errExcluded
	}
	return nil
}

// knownPeers returns the other replicas of the root group, or the seeds while there is no map.
func (g *identityGuard) knownPeers() []placement.NodeID {
	peers := g.root.View().GroupNodes(uint32(root.Group))
	if len(peers) == 0 {
		peers = g.witness.seeds
	}
	return slices.DeleteFunc(slices.Clone(peers), func(id placement.NodeID) bool { return id == g.id.Node })
}

// greet has a handshake with all known peers. It returns with the first that succeeds, unless
// all are to be heard. Peers that cannot be reached are no error.
func (g *identityGuard) greet(ctx context.Context, all bool) (confirmed bool, objection error) {
	peers := g.knownPeers()
	results := make(chan error, len(peers))
	for _, peer := range peers {
		g.running.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
			defer cancel()
			results <- g.handshake(ctx, peer, true)
		})
	}
	for range peers {
		switch err := <-results; {
		case err == nil && !all:
			return true, nil
		case err == nil:
			confirmed = true
		case store.ReasonOf(err) == reasonDuplicate:
			return false, err
		case store.ReasonOf(err) == reasonUndecided:
			objection = err
		}
	}
	return confirmed, objection
}

// probeFormerAddress asks whether the node still runs where it is registered. For the only
// replica of the root group there is no other witness.
func (g *identityGuard) probeFormerAddress(ctx context.Context, addr string) error {
	if g.opts.Credentials == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	tls := g.opts.Credentials.TLS()
	tls.ServerName = fabric.NodeName(g.id.Node)
	_, err := rpc.IdentityHandshake.CallAddr(ctx, addr, tls, g.handshakeRequest(g.id.Node))
	if err != nil && store.ReasonOf(err) == reasonDuplicate {
		return g.checkRejected(err)
	}
	return nil
}

// watchRow stops the node when another process has registered in its place, which can happen
// while this one is paused or cut off for long enough to count as down.
func (g *identityGuard) watchRow(ctx context.Context) {
	taken := func(v *root.View) bool {
		row := v.Node(g.id.Node)
		return row != nil && (row.Addr != g.cfg.Advertise || !bytes.Equal(row.Incarnation, g.id.Incarnation[:]))
	}
	for ; g.root.Wait(ctx, taken) == nil && ctx.Err() == nil; retry.Sleep(ctx, time.Second) {
		if g.root.Sync(ctx) == nil && taken(g.root.View()) {
			g.witness.setDuplicate()
			g.fatal(conflict("run node", fmt.Errorf("another process took over as node %s, at %s, while this one was considered down",
				g.id.Name, g.root.View().Node(g.id.Node).GetAddr()), "leave this one stopped, or stop the other one first"))
			return
		}
	}
}
