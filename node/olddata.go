package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// This file opens the directories of clusters below version 4: those of the first release, of 0.2.0,
// and of 0.3.0 if its upgrade was never finalized. See docs/internals/old-data.md.
//
// Such a node replays its logs and elects leaders with the peers that run this release. It neither
// registers nor becomes ready until the root group has committed the raise. That is one command, so a
// crash leaves the cluster before it or after it, and the next start goes on.

// isOldCluster reports whether the node has seen only cluster versions at which it cannot run.
func (m *member) isOldCluster() bool { return m.ClusterVersion() < knownVersions(m.cfg).Min }

// checkNoOlderPeer fails the start of a node of an old cluster while a peer answers as an older release.
// The cluster then goes on without this node. Peers that do not answer hold up nothing.
func (n *Node) checkNoOlderPeer(ctx context.Context) error {
	if !n.isOldCluster() {
		return nil
	}
	peers := slices.Concat(n.seeds(), n.nodes())
	slices.Sort(peers)
	peers = slices.DeleteFunc(slices.Compact(peers), func(id placement.NodeID) bool { return id == n.id.Node })
	refusals := parallel.Map(len(peers), peers, func(peer placement.NodeID) error {
		ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
		defer cancel()
		err := n.guard.handshake(ctx, peer, false)
		if store.ReasonOf(err) != version.Reason {
			return nil
		}
		// This node may have been down while release 0.3.0 finalized the upgrade.
		theirs, unread := n.root.ViewAt(ctx, peer)
		if unread == nil && theirs.Version() >= version.Min {
			n.loadMapAt(ctx, peer)
		}
		return err
	})
	if !n.isOldCluster() {
		return nil
	}
	return cmp.Or(refusals...)
}

// isOfFirstRelease reports whether the error of a handshake is that of the first release, which has
// none. A node in a process of its own answers only when all its methods are served.
func (g *identityGuard) isOfFirstRelease(err error) bool {
	return g.opts.Credentials != nil && fabric.NotServed(err)
}

// raiseOldCluster returns once the node's map has a version at which it can run. The map must be current.
func (n *Node) raiseOldCluster(ctx context.Context) error {
	known := knownVersions(n.cfg)
	view := n.root.View()
	if view.Version() >= known.Min {
		return nil
	}
	n.log.Info("raising the cluster version", "from", view.Version(), "to", known.Max)
	for view.Version() < known.Min {
		if err := n.checkNoOlderPeer(ctx); err != nil { // the map may have named more of them since
			return err
		}
		err := n.root.RaiseOldCluster(ctx, known.Max)
		if err == nil {
			err = n.root.Sync(ctx)
		}
		if err == nil {
			continue
		}
		if ctx.Err() != nil || !retryable(err) {
			return fmt.Errorf("raise the cluster version: %w", err)
		}
		n.logWaiting(err)
		retry.Sleep(ctx, time.Second)
	}
	return nil
}

// lockOutFirstRelease rewrites an identity of the first release. That release knows no cluster
// version, and rejects only another format.
func (n *Node) lockOutFirstRelease() {
	if n.id.Format == identityFormat {
		return
	}
	if err := n.stored.amend(func(*Identity) {}); err != nil {
		n.log.Warn("cannot update the format of the identity", "err", err) // a full disk must not stop the start
	}
}

// beginEra records a generation, unless that is 0. The logs are about to get commands of cluster
// version 4, so from now on an older binary refuses the directory.
func (id *Identity) beginEra(era store.Era) {
	id.Era = max(id.Era, era)
	if era != 0 && version.Active(id.ClusterVersion) < version.V4 {
		id.ClusterVersion = uint32(version.V4)
		id.ClusterRelease = version.Release
	}
}
