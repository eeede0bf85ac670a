package topology

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Progress is how far the plan that was applied last has come.
type Progress client.PlanProgress

// Journals names the volumes whose journals may need one of the disks.
type Journals func(disks []uint32) (volumes []string, err error)

// Follow tells the progress.
func Follow(f *health.Facts, journals Journals) *Progress {
	p := &Progress{Plan: f.Plan.GetNumber(), Ideal: int(f.Plan.GetIdeal()), Blockers: []string{}, Drains: []client.Drain{}}
	p.Done, p.Total = int(f.Plan.GetBegun()), int(f.Plan.GetBegun())
	if p.Complete = f.Plan == nil || f.Plan.DoneMs != 0; !p.Complete {
		p.count(f)
		p.Reencoding = f.Reencoding()
		p.Blockers = append(p.Blockers, obstacles(f)...)
	}
	add := func(name string, waits []string) {
		p.Drains = append(p.Drains, client.Drain{Name: name, Safe: len(waits) == 0, Blockers: append([]string{}, waits...)})
		p.Complete = p.Complete && len(waits) == 0
	}
	for _, id := range f.Plan.GetNodes() {
		waits := diskWaits(f, journals, func(d *pb.DiskRow) bool { return d.Node == id })
		add("node "+nodeByID(f, id).GetName(), append(waits, voteWaits(f, id)...))
	}
	for _, id := range f.Plan.GetDisks() {
		waits := diskWaits(f, journals, func(d *pb.DiskRow) bool { return d.Id == id })
		add(fmt.Sprintf("disk %d", id), append(waits, mirrorWaits(f, id)...))
	}
	return p
}

// count allows for the moves that run, and those to come. Rows do not say whose a move
// is, so Done is too low while repairs run.
func (p *Progress) count(f *health.Facts) {
	for i := range f.PGs {
		p.Done = max(p.Done-f.PGs[i].Moving(), 0)
	}
	rest, err := planShards(f, f.Plan)
	if err != nil {
		p.Total, p.Blockers = max(p.Total, p.Ideal), append(p.Blockers, err.Error())
		return
	}
	p.Total += rest.Slots
	p.Pace = f.Pace(rest.Slots, rest.Bytes)
}

// obstacles returns what keeps moves from beginning or ending.
func obstacles(f *health.Facts) (waits []string) {
	for _, d := range f.Disks {
		id, state := placement.DiskID(d.Id), placement.AdminState(d.Admin)
		name := fmt.Sprintf("disk %d of %s", d.Id, cmp.Or(nodeByID(f, d.Node).GetName(), "a removed node"))
		switch beat := f.Beats[id]; {
		case !state.Counted() && underWay(f.Plan) != nil && (root.Leaves(f.Plan, placement.NodeID(d.Node), id) || nodeByID(f, d.Node) == nil):
			// Its groups are re-encoded without it.
		case !state.Counted() && f.Slots(id) > 0:
			waits = append(waits, name+" is marked out: its repair has priority")
		case state != placement.DiskIn:
		case beat == nil || f.Liveness[placement.NodeID(d.Node)].State != root.Up:
			waits = append(waits, name+" is unreachable: no move starts until it returns or is marked out")
		case beat.Hung:
			waits = append(waits, name+" is hung: no move starts until it responds or is marked out")
		case data.Health(beat.Health) != data.Healthy:
			waits = append(waits, fmt.Sprintf("%s is %s: no move to it starts until it is healthy or drained", name, data.Health(beat.Health)))
		}
	}
	return append(waits, f.FillWaits()...)
}

// diskWaits returns what the chosen disks are still needed for.
func diskWaits(f *health.Facts, journals Journals, chosen func(*pb.DiskRow) bool) (waits []string) {
	var disks []uint32
	for _, d := range f.Disks {
		if !chosen(d) {
			continue
		}
		disks = append(disks, d.Id)
		if f.Plan.DoneMs == 0 || placement.AdminState(d.Admin) == placement.DiskIn || f.Slots(placement.DiskID(d.Id)) > 0 {
			return []string{"not all slots have moved"}
		}
	}
	for _, g := range f.Groups {
		// A write under an older row may have left its shard on the old disk alone.
		_, leader := f.Leader(g.Id)
		owed := leader.GetOwed()
		if g.Id != uint32(root.Group) && (!health.DebtsKnown(leader) || owed.OldestDebtMs != 0 && owed.OldestDebtMs <= f.Plan.DoneMs) {
			waits = append(waits, fmt.Sprintf("group %s has not yet reported that its blobs have all their shards", health.GroupName(g.Id)))
		}
	}
	if volumes, err := journals(disks); err != nil {
		waits = append(waits, "the volumes' journals could not be looked up: "+err.Error())
	} else if len(volumes) > 0 {
		waits = append(waits, fmt.Sprintf("it holds the journal of %s until the journal has moved and is flushed: about a minute, or 20 minutes if no node serves the volume", strings.Join(volumes, ", ")))
	}
	return waits
}

func mirrorWaits(f *health.Facts, disk uint32) []string {
	for _, d := range f.Disks {
		path := f.ReportOf(d.Node).GetMirrorLeaves()
		if d.Id == disk && path != "" {
			return []string{"the metadata mirror has yet to move from " + path}
		}
		if d.Id == disk && slices.Contains(f.ReportOf(d.Node).GetUnrecordedDrains(), disk) {
			return []string{"its node has yet to record that it can start without it"}
		}
	}
	return nil
}

func voteWaits(f *health.Facts, node uint32) (waits []string) {
	for _, g := range f.Groups {
		switch _, leader := f.Leader(g.Id); {
		case leader == nil:
			waits = append(waits, fmt.Sprintf("group %s has no leader to report its voters", health.GroupName(g.Id)))
		case slices.Contains(leader.Voters, node):
			waits = append(waits, fmt.Sprintf("it votes in group %s until its successor has caught up", health.GroupName(g.Id)))
		}
	}
	return waits
}
