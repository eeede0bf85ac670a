package root

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/internal/version"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Version returns the active cluster version. It may lag behind the root group's.
func (v *View) Version() version.Cluster { return version.Active(v.Cluster().FeatureLevel) }

// Require fails unless the cluster has reached a version. It asks the root group only if the view
// says no.
func (c *Client) Require(ctx context.Context, op string, need version.Cluster) error {
	if c.view.Version() >= need {
		return nil
	}
	if err := c.Sync(ctx); err != nil || c.view.Version() >= need {
		return err
	}
	return version.NotFinalized(op, need, c.view.Version())
}

// Finalize raises the cluster version, unless a member does not know the new one. It is a single
// command, so it happens entirely or not at all, and may be repeated.
func (c *Client) Finalize(ctx context.Context, to version.Cluster) error {
	return c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_Finalize{Finalize: &pb.Finalize{Version: uint32(to), Release: version.Release}}}, nil)
}

// CheckVersion rejects a node whose binary does not know the cluster's version.
func CheckVersion(cluster *pb.ClusterRow, node *pb.NodeRow) error {
	known := version.Range{Min: version.Cluster(node.MinVersion), Max: version.Cluster(max(node.MaxVersion, 1))}
	return known.Check(node.Build, version.Active(cluster.FeatureLevel), cmp.Or(cluster.Release, version.Previous))
}

// finalize goes by what each node registered at its last start, so it counts nodes that are down.
// One that starts later with an older binary is rejected when it registers.
func (ch *change) finalize(f *pb.Finalize) error {
	var c pb.ClusterRow
	if ok, err := ch.get(keyCluster, &c); err != nil || !ok || uint32(version.Active(c.FeatureLevel)) >= f.Version {
		return err
	}
	if f.OldCluster {
		ch.raiseOldCluster(&c, f)
		return nil
	}
	behind, err := ch.nodesWhere(func(n *pb.NodeRow) bool { return n.MaxVersion < f.Version })
	if err != nil {
		return err
	}
	if len(behind) > 0 {
		return &store.Error{
			Op: "finalize the upgrade", Kind: store.KindConflict,
			Err:  fmt.Errorf("cluster version %d is unknown to %s", f.Version, strings.Join(behind, ", ")),
			Hint: "upgrade and start those nodes, or remove the ones that are gone with `cairn node remove`",
		}
	}
	c.FeatureLevel, c.Release = f.Version, f.Release
	ch.put(keyCluster, &c)
	return nil
}

// nodesWhere returns the names of the members that match.
func (ch *change) nodesWhere(match func(*pb.NodeRow) bool) (names []string, err error) {
	err = scan(ch, colNode, func(n *pb.NodeRow) {
		if !n.Removed && match(n) {
			names = append(names, n.Name)
		}
	})
	return names, err
}
