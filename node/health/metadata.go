package health

import (
	"fmt"

	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
)

// ServesReads reports whether so many voters, too few for a majority, still serve reads.
func ServesReads(working, voters int) bool { return voters >= 4 && 2*working == voters }

// Voters returns the nodes that vote in a group, by its leader or else by its most advanced
// replica. The group's row says which should, and stands in if no replica responds.
func (f *Facts) Voters(row *pb.GroupRow) []uint32 {
	_, leader := f.Leader(row.Id)
	return f.votersUnder(leader, row)
}

// votersUnder is [Facts.Voters] for a caller that has looked for the leader, which reads every report.
func (f *Facts) votersUnder(leader *pb.ReplicaReport, row *pb.GroupRow) []uint32 {
	best := leader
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
	for _, r := range f.ReportOf(node).GetReplicas() {
		if r.Group == group {
			return r
		}
	}
	return nil
}

func (f *Facts) zoneOf(node uint32) string {
	for _, n := range f.Nodes {
		if n.Id == node {
			return n.Zone
		}
	}
	return ""
}

// deletes adds up what the leaders report of their delete queues.
func (f *Facts) deletes() (del Deletes) {
	for _, g := range f.Groups {
		o := f.owedOf(g)
		del.Waiting += o.GetWaitingDeletes()
		del.Overdue += o.GetOverdueDeletes()
		del.PayloadBytes += o.GetDeleteBytes()
		del.raw += o.GetDeleteRawBytes()
	}
	for _, row := range f.Disks {
		del.UncompactedBytes += f.diskReport(row).GetDeadBytes()
	}
	return del
}

// owedOf returns what the leader of a group tells, nil if it does not.
func (f *Facts) owedOf(g *pb.GroupRow) *pb.OwedReport {
	var newest *pb.ReplicaReport
	for _, m := range g.Members {
		if r := f.replica(m.Node, g.Id); r != nil && r.Leads && r.Owed != nil && (newest == nil || r.Term > newest.Term) {
			newest = r
		}
	}
	return newest.GetOwed()
}
