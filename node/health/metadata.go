package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// metadata describes the Raft groups from the reports of their replicas.
func (f *Facts) metadata() Metadata {
	m := Metadata{Margin: "holds nothing", Groups: []Group{}}
	for i, row := range f.Groups {
		g := f.group(row)
		if i == 0 || g.margin.Below(m.weakest()) {
			m.Margin = g.Margin
		}
		if i == 0 || g.reads.Below(m.reads) {
			m.reads = g.reads
		}
		m.Groups = append(m.Groups, g)
	}
	return m
}

// weakest returns the smallest margin of the groups so far.
func (m *Metadata) weakest() placement.Margin {
	w := m.Groups[0].margin
	for _, g := range m.Groups[1:] {
		if g.margin.Below(w) {
			w = g.margin
		}
	}
	return w
}

func (f *Facts) group(row *pb.GroupRow) Group {
	g := Group{ID: row.Id, Name: GroupName(row.Id), Replicas: []Replica{}}
	var applied uint64
	if node, rep := f.Leader(row.Id); rep != nil {
		g.Leader, g.Term, applied = f.nodeName(node), rep.Term, rep.Applied
	}
	voters := f.Voters(row)
	var working []uint32
	for _, node := range slices.Concat(root.MemberIDs(row), root.Without(voters, root.MemberIDs(row))) {
		r := f.replicaStatus(node, f.replica(node, row.Id), g.Leader)
		if g.Leader != "" && r.Applied != 0 && applied > r.Applied {
			r.Behind = applied - r.Applied
		}
		if r.State == "follower" && !slices.Contains(voters, node) {
			r.State, r.Why = "learner", "it votes once it has caught up"
		}
		if r.State == "leader" || r.State == "follower" {
			working = append(working, node)
		}
		g.Replicas = append(g.Replicas, r)
	}
	g.margin = f.VoterMargin(working, placement.Majority(len(voters)))
	g.reads = g.margin
	if half := len(voters) / 2; ServesReads(half, len(voters)) {
		g.reads = f.VoterMargin(working, half)
	}
	g.Quorum, g.Readable, g.Margin = g.margin.Disks >= 0, g.reads.Disks >= 0, quorumWords(g.reads)
	if len(voters) == 1 && g.Quorum && f.ReportOf(voters[0]).GetMetaMirrored() {
		g.reads.Disks = 1
		g.Margin = g.reads.String()
	}
	if g.Readable && !g.Quorum {
		g.Margin = "has no quorum and is read-only"
	}
	return g
}

// ServesReads reports whether so many voters, too few for a majority, still serve reads.
func ServesReads(working, voters int) bool { return voters >= 4 && 2*working == voters }

// Voters returns the nodes that vote in a group, by its leader or else by its most advanced
// replica. The group's row says which should, and stands in if no replica responds.
func (f *Facts) Voters(row *pb.GroupRow) []uint32 {
	_, best := f.Leader(row.Id)
	if best == nil {
		for _, m := range row.Members {
			if r := f.replica(m.Node, row.Id); r.GetApplied() > best.GetApplied() {
				best = r
			}
		}
	}
	if voters := best.GetVoters(); len(voters) > 0 {
		return voters
	}
	return root.MemberIDs(row)
}

// Leader returns the node that leads a group and its report, nil if none answered. A
// node that has left the group's row may lead until its successor votes.
func (f *Facts) Leader(group uint32) (node uint32, report *pb.ReplicaReport) {
	for _, n := range f.Nodes {
		if rep := f.replica(n.Id, group); rep.GetLeads() && rep.Term >= report.GetTerm() {
			node, report = n.Id, rep
		}
	}
	return node, report
}

// GroupName names a Raft group for people.
func GroupName(id uint32) string {
	if id == 0 {
		return "root"
	}
	return fmt.Sprintf("meta %d", id)
}

// replica returns what a node says of its replica of a group, nil if nothing.
func (f *Facts) replica(node, group uint32) *pb.ReplicaReport {
	if !f.answers(placement.NodeID(node)) {
		return nil
	}
	for _, r := range f.Reports[placement.NodeID(node)].Replicas {
		if r.Group == group {
			return r
		}
	}
	return nil
}

func (f *Facts) replicaStatus(node uint32, rep *pb.ReplicaReport, leader string) Replica {
	r := Replica{Node: f.nodeName(node), Zone: f.zoneOf(node)}
	switch {
	case rep == nil && !f.answers(placement.NodeID(node)):
		r.State = "silent"
		return r
	case rep == nil:
		r.State, r.Why = "missing", "the node has not opened it yet"
		return r
	case rep.Halted != "":
		r.State, r.Why = "halted", rep.Halted
	case rep.Muted:
		r.State, r.Why = "muted", "lost part of its log and is non-voting until it has caught up"
	case rep.Leads && r.Node == leader:
		r.State = "leader"
	default:
		r.State = "follower"
	}
	r.Applied = rep.Applied
	return r
}

func (f *Facts) zoneOf(node uint32) string {
	for _, n := range f.Nodes {
		if n.Id == node {
			return n.Zone
		}
	}
	return ""
}

// owed adds up what the leaders tell of debts and deletions.
func (f *Facts) owed() (Debts, Deletes) {
	d, del := Debts{ByLeft: map[uint32]uint64{}, Unknown: []uint32{}}, Deletes{}
	for _, g := range f.Groups {
		if g.Id == 0 {
			continue // the root has no blobs
		}
		o := f.owedOf(g)
		if o == nil {
			d.Unknown = append(d.Unknown, g.Id)
			continue
		}
		for left, n := range o.DebtsByLeft {
			d.Blobs += n
			d.ByLeft[left] += n
		}
		if o.Why != "" {
			d.Why = o.Why
		}
		if t := timeOfMs(o.OldestDebtMs); t != nil && (d.Oldest == nil || t.Before(*d.Oldest)) {
			d.Oldest = t
		}
		del.Waiting += o.WaitingDeletes
		del.Overdue += o.OverdueDeletes
		del.Bytes += o.DeleteBytes
		del.raw += o.DeleteRawBytes
	}
	for _, row := range f.Disks {
		del.Uncompacted += f.diskReport(row).GetDeadBytes()
	}
	return d, del
}

// owedOf returns what the leader of a group tells, nil if it does not.
func (f *Facts) owedOf(g *pb.GroupRow) *pb.OwedReport {
	var newest *pb.ReplicaReport
	for _, m := range g.Members {
		if r := f.replica(m.Node, g.Id); r != nil && r.Leads && r.Owed != nil && (newest == nil || r.Term > newest.Term) {
			newest = r
		}
	}
	if newest == nil {
		return nil
	}
	return newest.Owed
}

func timeOrNow(ms int64, f *Facts) *time.Time {
	if t := timeOfMs(ms); t != nil {
		return t
	}
	return &f.Now
}
