package root

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// threeZones has node 1 in zone 1, node 2 in zone 2, node 3 in zone 0, and so on.
func threeZones(t *testing.T, nodes, disksEach int) *placement.Topology {
	var ns []placement.Node
	var ds []placement.Disk
	for i := 1; i <= nodes; i++ {
		ns = append(ns, placement.Node{ID: placement.NodeID(i), Zone: fmt.Sprint(i % 3)})
		for range disksEach {
			ds = append(ds, placement.Disk{ID: placement.DiskID(len(ds) + 1), Node: placement.NodeID(i), Capacity: 1 << 40})
		}
	}
	topo, err := placement.NewTopology(ns, ds)
	require.NoError(t, err)
	return topo
}

// To plan anew after every few moves ends, and within 5 % of the first plan's ideal.
func TestPlansStayNearTheIdeal(t *testing.T) {
	for _, disks := range []int{1, 4} {
		topo := threeZones(t, 6, disks)
		policies, err := placement.ChoosePolicies(topo)
		require.NoError(t, err)
		rows, err := placement.Build(topo, policies, placement.Counts(topo, policies), 1)
		require.NoError(t, err)
		run := func(what string, nodes int, leave ...uint32) {
			for moved, ideal := 0, 0; ; {
				rest, err := Remaining(&pb.PlanRow{Nodes: leave}, threeZones(t, nodes, disks), policies, rows, placement.Options{})
				require.NoError(t, err)
				if moved == 0 {
					ideal = rest.Ideal
				}
				moves := due(rest.Moves, func(placement.DiskID) bool { return false })
				if len(moves) == 0 {
					t.Logf("%s, %d disks a node: moved %d, ideal %d", what, disks, moved, ideal)
					require.Empty(t, rest.Moves)
					require.InEpsilon(t, ideal, moved, 0.05)
					return
				}
				for _, m := range moves[:min(len(moves), 20)] {
					rows[m.PG-1].Holders[m.Slot] = m.To
					moved++
				}
				require.Less(t, moved, 2*ideal)
			}
		}
		run("grow", 9)
		run("drain", 9, 2)
		run("replace", 10, 2, 1)
		run("cancel", 10, 1)
	}
}
