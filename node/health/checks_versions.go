package health

import (
	"fmt"
	"math"

	"github.com/cairn-storage/cairn/internal/version"
	pb "github.com/cairn-storage/cairn/proto"
)

// KnownVersions returns the newest cluster version that all of the nodes know, and the newest that
// any does.
func KnownVersions(nodes []*pb.NodeRow) (all, some version.Cluster) {
	all = math.MaxUint32
	for _, n := range nodes {
		all, some = min(all, version.Cluster(n.MaxVersion)), max(some, version.Cluster(n.MaxVersion))
	}
	return min(all, some), some
}

func okUpgrade(v *view) string {
	return fmt.Sprintf("the cluster is at version %d", version.Active(v.Facts.Cluster.GetFeatureLevel()))
}

func findUpgrade(v *view) []Condition {
	active := version.Active(v.Facts.Cluster.GetFeatureLevel())
	known, _ := KnownVersions(v.Nodes)
	if known <= active {
		return nil
	}
	return []Condition{{
		Name: "upgrade-not-finalized", Severity: Info, Affected: []string{},
		What: fmt.Sprintf("all nodes know cluster version %d, but still write the formats of version %d", known, active),
		Next: "when you no longer need to go back, run `cairn upgrade finalize`",
	}}
}
