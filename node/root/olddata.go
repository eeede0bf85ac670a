package root

import (
	"context"

	"github.com/cairn-storage/cairn/internal/version"
	pb "github.com/cairn-storage/cairn/proto"
)

// This file has what the rows and logs of clusters below version 4 need.

// RaiseOldCluster raises a cluster below version 4, even if members are down. It may be repeated.
// The caller must keep replicas of older releases out of Raft, as they would apply it differently.
func (c *Client) RaiseOldCluster(ctx context.Context, to version.Cluster) error {
	raise := &pb.Finalize{Version: uint32(to), Release: version.Release, OldCluster: true}
	return c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_Finalize{Finalize: raise}}, nil)
}

// raiseOldCluster changes nothing in a cluster that has reached version 4 since the command was sent.
// Neither does a replica of release 0.3.0, which takes it for a finalization: the sender has not yet
// registered that it knows the new version.
func (ch *change) raiseOldCluster(cluster *pb.ClusterRow, raise *pb.Finalize) {
	if version.Active(cluster.FeatureLevel) >= version.V4 {
		return
	}
	cluster.FeatureLevel = raise.Version
	cluster.Release = raise.Release
	ch.put(keyCluster, cluster)
}

// sinceVersion4 reports whether the log entry follows the raise to version 4. Earlier entries must
// apply as they did in release 0.2.0.
func (ch *change) sinceVersion4() (bool, error) {
	var cluster pb.ClusterRow
	_, err := ch.get(keyCluster, &cluster)
	return cluster.FeatureLevel >= uint32(version.V4), err
}
