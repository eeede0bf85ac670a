package manage

import (
	"strings"

	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
)

// unanswered names the nodes through which a volume may be used although they did not report its
// clients: its owner, and all that still send heartbeats. A node that is down reaches a volume only
// through the owner.
func unanswered(nodes Nodes, owner string, answers []host.Presence) (names []string) {
	n, err := nodes.First()
	if err != nil {
		return nil
	}
	answered := map[string]bool{}
	for _, p := range answers {
		if strings.HasPrefix(p.Process, "cell-") {
			return nil // in `cairn dev`, one service answers for the whole cluster
		}
		answered[nodeOf(nodes, p.Process)] = true
	}
	cluster := n.Root()
	for _, row := range cluster.View().Nodes() {
		state := cluster.Live().Presumed(placement.NodeID(row.Id))
		if !answered[row.Name] && (state != root.Down || row.Name == nodeOf(nodes, owner)) {
			names = append(names, row.Name)
		}
	}
	return names
}
