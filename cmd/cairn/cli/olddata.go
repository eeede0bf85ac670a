package cli

import (
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/store"
)

// predatesSetting reports whether there is evidence that the node in dir, which lacks nbdTLSMarker, was
// created without the setting. A restore brings back no marker, so after one its absence proves nothing.
func predatesSetting(dir string, justRestored bool) (bool, error) {
	id, err := node.LoadIdentity(dir)
	if store.Is(err, store.KindNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if justRestored || id.Era > 0 && id.NewDir {
		return hasFile(dir, nbdOpenMarker)
	}
	// An earlier release may have restored it long ago.
	restored := id.MirrorRestores > 0 || id.Era > 0
	if !restored || olderCluster(id) {
		return true, nil
	}
	return hasFile(dir, nbdOpenMarker)
}

// olderCluster reports whether id is of a cluster at a version from before the setting.
func olderCluster(id *node.Identity) bool {
	return id.Format == 1 || id.ClusterVersion > 0 && id.ClusterVersion < uint32(version.V4)
}
