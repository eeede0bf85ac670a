package node

import (
	"cmp"

	"github.com/cairn-storage/cairn/internal/version"
)

// Version identifies this build.
var Version = version.Build

// maxVersion is the newest cluster version that a node says it knows.
func maxVersion(limit version.Cluster) version.Cluster { return cmp.Or(limit, version.Max) }

// KnownVersions returns the cluster versions that the node can run at.
func (n *Node) KnownVersions() version.Range {
	return version.Range{Min: version.Min, Max: maxVersion(n.cfg.MaxVersion)}
}

// ClusterVersion returns the latest version that the node has seen active, also in earlier runs.
func (m *member) ClusterVersion() version.Cluster {
	return max(version.Active(m.id.ClusterVersion), m.root.View().Version())
}

// hostVersion is ClusterVersion for the Raft host, which starts before the root client exists.
func (n *Node) hostVersion() version.Cluster {
	if n.fence.history.view.Load() == nil { // stored after n.root
		return version.Active(n.id.ClusterVersion)
	}
	return n.ClusterVersion()
}

// openVersion runs before any stored state is opened. It rejects a binary that does not fit the
// directory, and rewrites an identity of the first release so that that release rejects it.
func (n *Node) openVersion() error {
	if err := n.KnownVersions().Check(Version, version.Active(n.id.ClusterVersion), n.id.ClusterRelease); err != nil || n.id.Format == identityFormat {
		return err
	}
	if err := n.stored.amend(func(*Identity) {}); err != nil {
		n.log.Warn("cannot update the format of the identity", "err", err) // a full disk must not stop the start
	}
	return nil
}

// followVersion saves a new cluster version, and stops a node that was down when it became active
// and does not know it. saved is the version that the identity has.
func (n *Node) followVersion(saved *version.Cluster) {
	row := n.root.View().Cluster()
	active := version.Active(row.FeatureLevel)
	if active <= *saved {
		return
	}
	if err := n.stored.amend(func(id *Identity) { id.ClusterVersion, id.ClusterRelease = uint32(active), row.Release }); err != nil {
		n.log.Warn("cannot save the cluster version", "err", err)
	} else {
		*saved = active
		n.log.Info("the cluster version is raised", "version", active)
	}
	if err := n.KnownVersions().Check(Version, active, row.Release); err != nil {
		n.fatal(err)
	}
}
