package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// A node works only with peers that know its cluster version. Others would misread its log entries
// and requests. They exist because an old cluster is raised without the nodes that are down.
//
// The handshake refuses such a peer. Other calls pass to or from a peer only after a handshake, or if
// its row in the map says that it knows the version.

// requiredVersion returns the cluster version that a peer must know.
func (m *member) requiredVersion() version.Cluster {
	if m.isOldCluster() {
		return knownVersions(m.cfg).Max // to which it is about to be raised
	}
	return m.ClusterVersion()
}

// rowOf returns a peer's row in the map, or nil.
func (m *member) rowOf(peer placement.NodeID) *pb.NodeRow {
	view := m.fence.history.view.Load()
	if view == nil {
		return nil
	}
	return view.Node(peer)
}

// checkPeerVersion refuses the handshake of a peer that does not know the required version.
func (g *identityGuard) checkPeerVersion(peer placement.NodeID, state *pb.HandshakeState) error {
	known := version.Cluster(state.GetMaxVersion())
	if known == 0 {
		known = g.unstatedVersion(peer)
	}
	if known >= g.requiredVersion() {
		return nil
	}
	return g.refuse(peer)
}

// refuse ends the calls to and from a peer that has answered as an older release, and returns why.
func (g *identityGuard) refuse(peer placement.NodeID) error {
	g.witness.distrust(peer)
	name := cmp.Or(g.rowOf(peer).GetName(), fmt.Sprint(peer))
	e := &store.Error{
		Op: "handshake", Kind: store.KindUnavailable, Reason: version.Reason,
		Err:  fmt.Errorf("node %s runs a release that is too old for cluster version %d", name, g.requiredVersion()),
		Hint: "install cairn " + version.Release + " on it and restart it",
	}
	if g.isOldCluster() {
		e.Err = fmt.Errorf("node %s runs an older release, and %s has last seen cluster version %d, at which cairn %s cannot run beside one",
			name, g.id.Name, g.ClusterVersion(), version.Release)
		e.Hint = fmt.Sprintf("stop all nodes, install cairn %s on each and start them; if they run %s, start this one with that release instead, and run `cairn upgrade finalize` first",
			version.Release, version.Previous)
	}
	return e
}

// unstatedVersion returns what a peer of release 0.3.0 or earlier knows, whose handshake does not say.
// A map from before version 4 may have outdated rows, and is not consulted.
func (g *identityGuard) unstatedVersion(peer placement.NodeID) version.Cluster {
	row := g.rowOf(peer)
	if row == nil || g.root.View().Version() < version.V4 {
		return version.V4
	}
	return min(version.Cluster(row.MaxVersion), version.V4)
}

// versionlessCalls change nothing. With them a node learns the cluster version and its peers' addresses,
// a handshake looks for a clone, and a recovery finds out whether a node that is named as lost still runs.
var versionlessCalls = []fabric.Method{
	rpc.IdentityHandshake.Number, rpc.IdentityPresence.Number, rpc.IdentityExchangeAddresses.Number,
	rpc.RootWatch.Number, rpc.RootPing.Number,
}

// checkRelease returns nil if a call may pass to or from a peer.
func (g *identityGuard) checkRelease(ctx context.Context, peer placement.NodeID, m fabric.Method) error {
	row := g.rowOf(peer)
	switch {
	case version.Cluster(row.GetMaxVersion()) >= g.requiredVersion():
		return nil
	case row == nil && !g.isOldCluster(): // it joined after this map, and the join has checked it
		return nil
	case peer == g.id.Node, slices.Contains(versionlessCalls, m), g.witness.trustedRun(peer) != 0:
		return nil
	}
	return g.handshake(ctx, peer, false)
}
