package node_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// loseCalls drops the calls that match, and gives the cluster time to go around them.
func loseCalls(c *testcluster.Cluster, match func(from, to placement.NodeID, m fabric.Method) bool) {
	c.Net.SetFaults(func(from, to placement.NodeID, m fabric.Method) fabric.Fault {
		return fabric.Fault{DropRequest: from != to && match(from, to, m)}
	})
	time.Sleep(30 * time.Second)
}

func problemsSeenBy(t *testing.T, c *testcluster.Cluster, name string) (problems []string) {
	n := c.Node(name)
	for _, p := range health.Compute(health.Collect(t.Context(), n.Fabric(), n.Root())).Problems {
		if !p.Later {
			problems = append(problems, p.Name)
		}
	}
	return problems
}

func cutOffNodes(t *testing.T, c *testcluster.Cluster, names ...string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !c.Node(name).CutOff(t.Context()) })
}

func TestEveryNodeServesWhicheverLinkIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: noMachines})
		time.Sleep(30 * time.Second)
		for spared := placement.NodeID(1); spared <= 3; spared++ {
			loseCalls(c, func(from, to placement.NodeID, _ fabric.Method) bool { return from != spared && to != spared })
			for _, name := range c.Names() {
				require.NoError(t, c.Node(name).Root().Sync(t.Context()))
				require.Equal(t, []string{"link-down"}, problemsSeenBy(t, c, name))
			}
			require.Empty(t, cutOffNodes(t, c, c.Names()...))
		}
		c.Net.SetFaults(nil)
	})
}

func TestNodeThatLosesLargePacketsIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: noMachines})
		time.Sleep(30 * time.Second)
		odd := c.Node("a1").ID()
		loseCalls(c, func(from, to placement.NodeID, m fabric.Method) bool {
			return (from == odd || to == odd) && (m == rpc.RouteProbe.Number || m == rpc.RouteRelay.Number)
		})
		require.Equal(t, []string{"a1"}, cutOffNodes(t, c, c.Names()...))
		require.Contains(t, problemsSeenBy(t, c, "b1"), "link-loses-large-packets")
		require.NoError(t, c.Node("b1").Root().Sync(t.Context()))

		loseCalls(c, func(placement.NodeID, placement.NodeID, fabric.Method) bool { return false })
		require.Empty(t, cutOffNodes(t, c, c.Names()...))

		c.Kill("b1")
		c.Kill("c1")
		time.Sleep(30 * time.Second)
		require.Empty(t, cutOffNodes(t, c, "a1"), "no other node is left to go to")
	})
}

func TestClusterThatLosesLargePacketsEverywhereServesSmallRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: noMachines})
		time.Sleep(30 * time.Second)
		loseCalls(c, func(_, _ placement.NodeID, m fabric.Method) bool {
			return m == rpc.RouteProbe.Number || m == rpc.RouteRelay.Number
		})
		require.Empty(t, cutOffNodes(t, c, c.Names()...))
		require.NoError(t, c.Node("b1").Root().Sync(t.Context()))
		require.Contains(t, problemsSeenBy(t, c, "b1"), "link-loses-large-packets")
		c.Net.SetFaults(nil)
	})
}

func TestNeitherHalfOfAClusterIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := testcluster.Start(t, testcluster.Options{Machines: noMachines})
		time.Sleep(time.Minute)
		loseCalls(c, func(from, to placement.NodeID, _ fabric.Method) bool { return from <= 3 != (to <= 3) })
		require.Empty(t, cutOffNodes(t, c, c.Names()...))
		c.Net.SetFaults(nil)
	})
}

func noMachines() []store.Machine { return nil }
