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

// syncTimeout bounds one attempt to reach the root group during the start.
const syncTimeout = 3 * time.Second

// guardIdentity begins to answer handshakes and to announce checkpoints.
func (n *Node) guardIdentity(ctx context.Context) {
	n.witness.seeds = n.seeds()
	rpc.IdentityPresence.Handle(n.fabric, n.servePresence)
	rpc.IdentityHandshake.Handle(n.fabric, n.serveHandshake)
	n.onClose(n.lastCheckpoint)
	n.running.Go(func() { n.checkpoints(ctx) })
}

// enter registers the node and its disks, once it is sure that this process is the node.
func (n *Node) enter(ctx context.Context) error {
	for {
		err := n.confirmIdentity(ctx)
		if err == nil {
			break
		}
		if ctx.Err() != nil || !retryable(err) {
			return err
		}
		if n.excluded() {
			<-ctx.Done() // the node is being stopped or restarted
			return ctx.Err()
		}
		n.logWaiting(err)
		retry.Sleep(ctx, 200*time.Millisecond)
	}
	if n.id.Founder {
		if err := n.initCluster(ctx); err != nil {
			return err
		}
	}
	if err := n.reclaimNumber(ctx); err != nil {
		return err
	}
	if err := n.settleDisks(ctx); err != nil {
		return err
	}
	if n.id.NewDir || len(n.id.Former) > 0 {
		if err := n.amend(func(id *Identity) {
			if id.Incarnation == n.id.Incarnation {
				id.NewDir, id.Former = false, nil
			}
		}); err != nil {
			return err
		}
	}
	close(n.registered)
	n.running.Go(func() { n.watchPaths(ctx) })
	n.running.Go(func() { n.watchRow(ctx) })
	return nil
}

// confirmIdentity brings the view up to date, and has the root group's replicas check that this
// process is neither a clone nor an old image.
func (n *Node) confirmIdentity(ctx context.Context) error {
	sctx, cancel := context.WithTimeout(ctx, syncTimeout)
	syncErr := n.root.Sync(sctx)
	cancel()
	if syncErr != nil {
		syncErr = store.Errorf(store.KindUnavailable, "read the cluster's map", "%w", syncErr)
	}
	row := n.root.View().Node(n.id.Node)
	moved := row != nil && row.Addr != n.cfg.Advertise
	if moved {
		if err := n.probeFormerAddress(ctx, row.Addr); err != nil {
			return err
		}
	}
	confirmed, err := n.greet(ctx, moved)
	if err = cmp.Or(err, syncErr); err != nil {
		return err
	}
	if g := n.rootServer.Raft(); !confirmed && (g == nil || !g.IsLeader()) {
		return store.Errorf(store.KindUnavailable, "start node", "no replica of the root Raft group completed a handshake")
	}
	if row != nil && len(n.id.Former) == 0 && !bytes.Equal(row.Incarnation, n.id.Incarnation[:]) {
		n.markOutdated()
	}
	if n.excluded() {
		return errExcluded
	}
	return nil
}

// knownPeers returns the other replicas of the root group, or the seeds while there is no map.
func (n *Node) knownPeers() []placement.NodeID {
	peers := n.root.View().GroupNodes(uint32(root.Group))
	if len(peers) == 0 {
		peers = n.witness.seeds
	}
	return slices.DeleteFunc(slices.Clone(peers), func(id placement.NodeID) bool { return id == n.id.Node })
}

// greet has a handshake with all known peers. It returns with the first that succeeds, unless
// all are to be heard. Peers that cannot be reached are no error.
func (n *Node) greet(ctx context.Context, all bool) (confirmed bool, objection error) {
	peers := n.knownPeers()
	results := make(chan error, len(peers))
	for _, peer := range peers {
		n.running.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
			defer cancel()
			results <- n.handshake(ctx, peer, true)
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
func (n *Node) probeFormerAddress(ctx context.Context, addr string) error {
	if n.opts.Credentials == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	tls := n.opts.Credentials.TLS()
	tls.ServerName = fabric.NodeName(n.id.Node)
	_, err := rpc.IdentityHandshake.CallAddr(ctx, addr, tls, n.handshakeRequest(n.id.Node))
	if err != nil && store.ReasonOf(err) == reasonDuplicate {
		return n.checkRejected(err)
	}
	return nil
}

// watchRow stops the node when another process has registered in its place, which can happen
// while this one is paused or cut off for long enough to count as down.
func (n *Node) watchRow(ctx context.Context) {
	taken := func(v *root.View) bool {
		row := v.Node(n.id.Node)
		return row != nil && (row.Addr != n.cfg.Advertise || !bytes.Equal(row.Incarnation, n.id.Incarnation[:]))
	}
	for ; n.root.Wait(ctx, taken) == nil && ctx.Err() == nil; retry.Sleep(ctx, time.Second) {
		if n.root.Sync(ctx) == nil && taken(n.root.View()) {
			n.witness.setDuplicate()
			n.fatal(conflict("run node", fmt.Errorf("another process took over as node %s, at %s, while this one was considered down",
				n.id.Name, n.root.View().Node(n.id.Node).GetAddr()), "leave this one stopped, or stop the other one first"))
			return
		}
	}
}

// logWaiting says why the node has not started, at most once in an interval of n.waitingLog.
func (n *Node) logWaiting(err error) {
	n.waitingLog.Do(func() { n.log.Info("waiting for the root group", "err", err) })
}
