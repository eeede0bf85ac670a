package root

import (
	"bytes"
	"slices"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Refilled returns the disks that the planner gives their share without a plan: those that have
// returned after they were marked out, and those that have succeeded a lost disk of their node. A
// plan that has ended since has done that already. All of it follows from the rows, so neither a
// crash nor the time between a loss and its replacement matters.
func Refilled(nodes []*pb.NodeRow, disks []*pb.DiskRow, plan *pb.PlanRow) (refilled []placement.DiskID) {
	lost := map[uint32][]*pb.DiskRow{}
	for _, d := range disks {
		if !placement.AdminState(d.Admin).Counted() {
			lost[d.Node] = append(lost[d.Node], d)
		}
	}
	paths := map[uint32][]*pb.DiskPath{}
	for _, n := range nodes {
		paths[n.Id] = n.Paths
	}
	for _, d := range disks {
		if placement.AdminState(d.Admin) != placement.DiskIn || d.ChangedMs <= plan.GetDoneMs() {
			continue
		}
		succeeds := func(old *pb.DiskRow) bool {
			awaited := slices.ContainsFunc(paths[d.Node], func(at *pb.DiskPath) bool { return bytes.Equal(at.Uuid, old.Uuid) })
			return d.Id > old.Id && (!awaited || d.ChangedMs > old.ChangedMs)
		}
		returned := d.Reason != "" // only a change of its state gives a disk one
		if returned || slices.ContainsFunc(lost[d.Node], succeeds) {
			refilled = append(refilled, placement.DiskID(d.Id))
		}
	}
	return refilled
}

// refill returns the next moves to the [Refilled] disks that can take them.
func (p *Planner) refill(topo *placement.Topology, rows []placement.PG) ([]placement.Move, error) {
	view := p.client.view
	disks := slices.DeleteFunc(Refilled(view.Nodes(), view.Disks(), view.Plan()), p.takesNoMove)
	if len(disks) == 0 {
		return nil, nil
	}
	// A group that is re-encoded gets other disks anyway.
	rows = slices.DeleteFunc(rows, func(pg placement.PG) bool { return Successor(view.Plan(), pg.Policy) != 0 })
	return placement.Refill(topo, view.Policies(), rows, disks)
}
