package recovery

import (
	"bytes"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Plan is what a recovery does, or did.
type Plan struct {
	Lost      []string `json:"lost"`
	Survivors []string `json:"survivors"`
	Groups    []Group  `json:"groups"`
	// Losses says what this run may lose.
	Losses []string `json:"losses"`
	// Generation is the one that the recovery begins because log entries may be lost, or 0.
	Generation store.Era `json:"generation,omitempty"`
	// Finalizes says that beginning it raises the cluster version.
	Finalizes bool `json:"finalizes,omitempty"`
	// CollectionHeld says that a recovery with loss or a restore is not accepted yet.
	CollectionHeld bool `json:"collection_held,omitempty"`
	// VolumesAtRisk may lose flushed writes, and VolumesImpaired only those that were not flushed.
	VolumesAtRisk   []string `json:"volumes_at_risk,omitempty"`
	VolumesImpaired []string `json:"volumes_impaired,omitempty"`
	Done            bool     `json:"done"`
}

// Action is what a recovery does to a Raft group.
type Action string

// The actions, from best to worst.
const (
	Keep    Action = "keep"    // a majority survives
	Rebuild Action = "rebuild" // a read quorum survives, with every acknowledged write
	Salvage Action = "salvage" // fewer survive, and the latest writes may be missing
	Missing Action = "missing" // no replica survives
)

// Group is the part of a plan for one Raft group.
type Group struct {
	Name      string `json:"name"`
	Action    Action `json:"action"`
	Voters    int    `json:"voters"`
	Surviving int    `json:"surviving"`
	From      string `json:"from,omitempty"` // the node with the most advanced log
	Index     uint64 `json:"index"`          // of that log's last entry

	id     uint32
	source uint32
	force  *pb.ForceRequest
	leader uint32 // 0: none
	short  uint64 // blobs
}

func (g Group) isRoot() bool { return g.id == uint32(root.Group) }

func (g Group) salvaged() bool { return g.Action == Salvage }

// replicas are the surviving replicas of one group, by node.
type replicas map[uint32]*pb.SurvivingReplica

func standing(r *pb.SurvivingReplica) raftgroup.Standing {
	return raftgroup.Standing{LastIndex: r.LastIndex, LastTerm: r.LastTerm}
}

// votes reports whether a configuration has the replica on a node as a voter.
func (rs replicas) votes(in *pb.SurvivingReplica, node uint32) bool {
	return rs[node] != nil && slices.ContainsFunc(in.Voters, func(v *pb.SurvivingVoter) bool {
		return v.Node == node && bytes.Equal(v.Incarnation, rs[node].Incarnation)
	})
}

// mostAdvanced returns the node with the most advanced log. Among equal logs it prefers a voter,
// then the lowest number, so that two coordinators agree.
func (rs replicas) mostAdvanced() (source uint32) {
	for _, node := range slices.Sorted(maps.Keys(rs)) {
		if source == 0 {
			source = node
		} else if order := standing(rs[node]).Compare(standing(rs[source])); order > 0 {
			source = node
		} else if order == 0 && !rs.votes(rs[source], source) && rs.votes(rs[node], node) {
			source = node
		}
	}
	return source
}

// decide judges a group by the configuration in its most advanced log.
func (rs replicas) decide(id uint32) Group {
	if len(rs) == 0 {
		return Group{id: id, Action: Missing}
	}
	g := Group{id: id, source: rs.mostAdvanced()}
	best := rs[g.source]
	g.Voters = len(best.Voters)
	g.Index = best.LastIndex
	g.short = best.ShortBlobs
	g.force = &pb.ForceRequest{Group: id, LastIndex: best.LastIndex, LastTerm: best.LastTerm}
	for _, node := range slices.Sorted(maps.Keys(rs)) {
		r := rs[node]
		g.force.Term = max(g.force.Term, r.Term+1)
		if r.Leads && (g.leader == 0 || r.Term > rs[g.leader].Term) {
			g.leader = node
		}
		if !rs.votes(best, node) {
			continue
		}
		// Raft grants a vote only to a known voter. The others are added again afterwards.
		g.Surviving++
		if rs.votes(r, g.source) {
			g.force.Voters = append(g.force.Voters, node)
		}
	}
	switch {
	case len(g.force.Voters) >= placement.Majority(g.Voters):
		g.Action = Keep
	case keepsAllEntries(g.Surviving, g.Voters, best.Changing):
		g.Action = Rebuild
	default:
		g.Action = Salvage
	}
	return g
}

// keepsAllEntries reports whether the surviving voters of a group have every committed entry.
func keepsAllEntries(surviving, voters int, changing bool) bool {
	return surviving >= placement.Majority(voters) || surviving >= placement.ReadQuorum(voters) && !changing
}
