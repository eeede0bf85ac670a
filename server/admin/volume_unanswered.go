package admin

import (
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
)

// unanswered names the nodes through which a volume may be used although they did not report its
// clients: its owner, and all that still send heartbeats. A node that is down reaches a volume only
// through the owner.
func (s *Server) unanswered(owner string, answers []host.Presence) (names []string) {
	nodes := s.cfg.Nodes()
	if len(nodes) == 0 {
		return nil
	}
	answered := map[string]bool{}
	for _, p := range answers {
		answered[s.nodeOf(p.Process)] = true
	}
	cluster := nodes[0].Root()
	if len(nodes) > 1 { // in `cairn dev`, one service answers for all nodes of the process
		for _, n := range nodes {
			answered[n.Name()] = true
		}
	}
	for _, row := range cluster.View().Nodes() {
		state := cluster.Live().Presumed(placement.NodeID(row.Id))
		if !answered[row.Name] && (state != root.Down || row.Name == s.nodeOf(owner)) {
			names = append(names, row.Name)
		}
	}
	return names
}
