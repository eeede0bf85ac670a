package node

import (
	"context"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/version"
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

// raiseOldCluster returns once the node's map has a version at which it can run. The map must be current.
func (n *Node) raiseOldCluster(ctx context.Context) error {
	known := knownVersions(n.cfg)
	view := n.root.View()
	if view.Version() >= known.Min {
		return nil
	}
	n.log.Info("raising the cluster version; no client is served until a majority of the voters runs this release", "from", view.Version(), "to", known.Max)
	for view.Version() < known.Min {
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
