package health

import (
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// maxLag is how many log entries a voter may be behind and still count as caught up.
const maxLag = 2000

// fitness is what a group can expect of a voter. Each level includes those before it.
type fitness uint8

const (
	absent fitness = iota
	// stuck responds to its peers but stores nothing. It prevents reads without a majority, because
	// the others see enough voters for an election and wait for it.
	stuck
	votes      // but lacks metadata or descriptors, so no promise counts on it
	holdsData  // but has no room for more
	takesWrite // in good order
)

// stalledWord is the state of a replica whose node lacks a resource.
const stalledWord = "stalled"

// metadata describes the Raft groups after a loss, from the reports of their replicas.
func (f *Facts) metadata(loss Loss) Metadata {
	m := Metadata{Margin: "holds nothing", Groups: []Group{}}
	var weakest Group
	for i, row := range f.Groups {
		g := f.group(row, loss)
		if i == 0 {
			weakest, m.reads, m.writes, m.MajorityZone = g, g.shown(), g.writes, g.MajorityZone
			m.majority = g.majority
		}
		if g.shown().Below(weakest.shown()) || g.shown() == weakest.shown() && g.writes.Below(weakest.writes) {
			weakest = g
		}
		if g.MajorityZone != m.MajorityZone {
			m.MajorityZone = ""
		}
		m.Margin, m.reads, m.writes = weakest.Margin, m.reads.And(g.shown()), m.writes.And(g.writes)
		m.majority = m.majority.And(g.majority)
		m.Groups = append(m.Groups, g)
	}
	return m
}

func (f *Facts) group(row *pb.GroupRow, loss Loss) Group {
	leaderNode, leader := f.Leader(row.Id)
	g := Group{ID: row.Id, Name: GroupName(row.Id), Replicas: []Replica{}, voters: f.votersUnder(leader, row), leader: leader}
	if leader != nil {
		g.Leader, g.Term = f.nodeName(leaderNode), leader.Term
	}
	for _, node := range slices.Concat(root.MemberIDs(row), root.Without(g.voters, root.MemberIDs(row))) {
		r := f.replicaStatus(node, row.Id, leader)
		r.node = node
		if !slices.Contains(g.voters, node) && r.fitness >= votes {
			r.State = "learner"
			r.Reason = "it votes once it has caught up"
		}
		if !slices.Contains(g.voters, node) || slices.Contains(loss.Nodes, node) {
			r.fitness = absent
		}
		if slices.Contains(g.voters, node) && f.ReportOf(node).GetMetaFull() {
			g.full = append(g.full, node)
		}
		g.Replicas = append(g.Replicas, r)
	}
	f.judge(&g)
	return g
}

// judge works out the quorum and the margins of a group from the fitness of its voters.
func (f *Facts) judge(g *Group) {
	majority := placement.Majority(len(g.voters))
	voting := len(g.atLeast(votes))
	forReads := majority
	if half := len(g.voters) / 2; ServesReads(half, len(g.voters)) && !f.mayBeStuck(g) {
		forReads = half
	}
	g.Quorum = voting >= majority
	g.Readable = voting >= forReads
	g.writes = f.VoterMargin(g.atLeast(takesWrite), majority)
	g.majority = f.VoterMargin(g.atLeast(votes), majority)
	g.reads = f.VoterMargin(g.atLeast(holdsData), forReads)
	g.Margin = quorumWords(g.shown())
	if len(g.voters) == 1 && g.reads.Disks == 0 && f.ReportOf(g.voters[0]).GetMetaMirrored() {
		g.reads.Disks = 1
		g.Margin = g.reads.String()
	}
	if g.Readable && !g.Quorum {
		g.Margin = "has no quorum and is read-only"
	}
	if f.twoZones() {
		for zone, n := range f.VotersByZone(g.voters) {
			if n >= majority {
				g.MajorityZone = zone
			}
		}
	}
}

// mayBeStuck reports whether a voter is stuck, or will be when it next needs a descriptor.
func (f *Facts) mayBeStuck(g *Group) bool {
	return slices.ContainsFunc(g.Replicas, func(r Replica) bool {
		return r.fitness == stuck || r.fitness > stuck && f.ReportOf(r.node).GetFewDescriptors()
	})
}

func (f *Facts) twoZones() bool {
	zones := map[string]bool{}
	for _, n := range f.Nodes {
		zones[n.Zone] = true
		if len(zones) > 2 {
			break
		}
	}
	return len(zones) == 2
}

// atLeast returns the voters of some fitness or better.
func (g *Group) atLeast(least fitness) (nodes []uint32) {
	for _, r := range g.Replicas {
		if r.fitness >= least {
			nodes = append(nodes, r.node)
		}
	}
	return nodes
}

// shown is the margin of reads. A group that works only with voters that are catching up has none.
func (g *Group) shown() placement.Margin {
	if g.Readable {
		return atLeast(g.reads, noMargin)
	}
	return g.reads
}

// KeepsReads reports whether enough voters hold the group's metadata for it to be read.
func (g *Group) KeepsReads() bool { return g.reads.Disks >= 0 }

// KeepsWrites reports whether a majority of the voters is caught up and can write.
func (g *Group) KeepsWrites() bool { return g.writes.Disks >= 0 }

// outOfRoom reports whether the group is known to accept only deletes, because half of its voters
// are full. Its leader also counts those that were full when they went silent.
func (g *Group) outOfRoom() bool {
	return g.leader.GetOutOfRoom() || len(g.full) > 0 && 2*len(g.full) >= len(g.voters)
}

// Voters returns how many voters the group has, and how many of them are caught up and can write.
func (g *Group) Voters() (all, writing int) { return len(g.voters), len(g.atLeast(takesWrite)) }

// Holders returns the voters that hold the group's metadata.
func (g *Group) Holders() []uint32 { return g.atLeast(holdsData) }

// replicaStatus judges a node's replica of a group. leader is nil if the group has none.
func (f *Facts) replicaStatus(node, group uint32, leader *pb.ReplicaReport) Replica {
	rep := f.replica(node, group)
	r := Replica{RaftReplica: client.RaftReplica{Node: f.nodeName(node), Zone: f.zoneOf(node), Applied: rep.GetApplied()}}
	if r.Applied != 0 && leader.GetApplied() > r.Applied {
		r.Lag = leader.Applied - r.Applied
	}
	switch {
	case f.stall(node, metadataDisk) != nil:
		r.State = "hung"
		r.Reason = "its disk completes no writes"
		r.fitness = stuck
	case !f.answers(placement.NodeID(node)):
		r.State = "silent"
		if f.Reports[placement.NodeID(node)].blocked() {
			r.fitness = stuck
		}
	case rep == nil:
		r.State, r.Reason = "missing", "the node has not opened it yet"
	case rep.Halted != "":
		r.State = "halted"
		r.Reason = rep.Halted
		r.fitness = stuck
	case rep.Stalled:
		r.State = stalledWord
		r.Reason = "it waits for a file descriptor, memory or quota; raise the node's limit"
		r.fitness = stuck
	case rep.Muted:
		r.State = "muted"
		r.Reason = "lost part of its log and is non-voting until it has caught up"
	case rep.Unlisted:
		r.State = "learner"
		r.Reason = "it votes once it has caught up"
	case rep == leader:
		r.State = "leader"
		r.fitness, r.Reason = f.fitnessOf(node, rep, leader)
	default:
		r.State = "follower"
		r.fitness, r.Reason = f.fitnessOf(node, rep, leader)
	}
	return r
}

// fitnessOf judges a replica that votes, and says why it is not in good order.
func (f *Facts) fitnessOf(node uint32, rep, leader *pb.ReplicaReport) (fitness, string) {
	report := f.ReportOf(node)
	quarantined := func(s *pb.MetaScrubReport) bool { return s.Group == rep.Group && s.Quarantine != "" }
	switch {
	case slices.ContainsFunc(report.MetaScrubs, quarantined):
		return votes, "its metadata is damaged and is being replaced"
	case report.FewDescriptors:
		return votes, "it can open hardly any more files; raise the node's limit"
	case rep.Applied+maxLag < leader.GetApplied():
		return votes, fmt.Sprintf("it is more than %d entries behind", maxLag)
	case rep.Leaderless && leader != nil:
		return votes, "it does not hear the leader"
	case f.needsRelay(node):
		return votes, "it reaches another node only through a third"
	case report.MetaFull:
		return holdsData, "its disk is full"
	}
	return takesWrite, ""
}
