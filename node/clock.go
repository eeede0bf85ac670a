package node

import (
	"maps"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/clock"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// openClock puts the cluster time in place of the system clock, for all parts of the node.
func (n *Node) openClock() {
	seeds := slices.Sorted(maps.Keys(n.id.Seeds))
	n.clock = clock.New(clock.Config{
		Fabric: n.fabric, Logger: n.log, System: n.opts.Clock, Floor: n.latestGroupTime,
		// A recovery fences the lost nodes, and then needs the time to take them out of the map.
		Nodes: func() (voters, all []placement.NodeID) {
			return n.fence.without(n.rootVoters(seeds)), n.fence.without(n.nodes())
		},
	})
	n.opts.Clock = n.clock.Now
}

// Now returns the cluster time; see package clock. It is valid once the node is ready.
func (n *Node) Now() time.Time { return n.clock.Now() }

// rootVoters returns the root group's voters from the best source that the node has yet.
func (n *Node) rootVoters(seeds []placement.NodeID) []placement.NodeID {
	voters := n.root.View().GroupNodes(uint32(root.Group))
	if g := n.rootServer.Raft(); len(voters) == 0 && g != nil {
		for _, m := range g.Members() {
			if m.Voter {
				voters = append(voters, m.Node)
			}
		}
	}
	if len(voters) == 0 {
		return seeds
	}
	return voters
}

func (n *Node) latestGroupTime() time.Time {
	var latest store.Time
	for _, g := range n.Groups() {
		latest = max(latest, g.Time())
	}
	return latest.Std()
}
