package node

import (
	"cmp"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/config"
)

// Version identifies this build.
var Version = version.Build

// knownVersions returns the cluster versions that a node says it runs at.
func knownVersions(cfg *config.Config) version.Range {
	newest := cmp.Or(cfg.MaxVersion, version.Max)
	return version.Range{Min: min(version.Min, newest), Max: newest}
}

// ClusterVersion returns the latest version that the node has seen active, also in earlier runs.
func (m *member) ClusterVersion() version.Cluster {
	stored := version.Active(m.id.ClusterVersion)
	view := m.fence.history.view.Load()
	if view == nil { // the replicas open before the root client exists
		return stored
	}
	return max(stored, view.Version())
}

// checkNotNewer rejects a cluster version that this binary does not know. One that is too old is
// raised instead; see olddata.go.
func checkNotNewer(cfg *config.Config, active version.Cluster, release string) error {
	known := knownVersions(cfg)
	return known.Check(Version, max(active, known.Min), release)
}

// openVersion runs before any stored state is opened. It rejects a binary that is too old for the
// directory.
func (n *Node) openVersion() error {
	if err := checkNotNewer(n.cfg, version.Active(n.id.ClusterVersion), n.id.ClusterRelease); err != nil {
		return err
	}
	n.lockOutFirstRelease()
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
	err := n.stored.amend(func(id *Identity) { id.ClusterVersion, id.ClusterRelease = uint32(active), row.Release })
	n.track("saving-version").Note(err)
	if err != nil {
		n.log.Warn("cannot save the cluster version", "err", err)
	} else {
		*saved = active
		n.log.Info("the cluster version is raised", "version", active)
	}
	if err := checkNotNewer(n.cfg, active, row.Release); err != nil {
		n.fatal(err)
	}
}
