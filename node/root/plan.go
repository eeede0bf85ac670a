package root

import (
	"context"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// repairReserve is the part of maxMoving that other moves leave to repairs.
const repairReserve = maxMoving / 4

// Leaves reports whether a plan, which may be nil, wants a disk of a node empty.
func Leaves(plan *pb.PlanRow, node placement.NodeID, disk placement.DiskID) bool {
	return slices.Contains(plan.GetNodes(), uint32(node)) || slices.Contains(plan.GetDisks(), uint32(disk))
}

// wantedState returns the state that a plan gives a disk. One that is out stays out.
func wantedState(plan *pb.PlanRow, d placement.Disk) placement.AdminState {
	switch {
	case !d.Admin.Counted():
		return d.Admin
	case Leaves(plan, d.Node, d.ID):
		return placement.DiskDraining
	}
	return placement.DiskIn
}

// Wanted returns the topology with the disks in the states that a plan gives them.
func Wanted(plan *pb.PlanRow, t *placement.Topology) (*placement.Topology, error) {
	return t.Edit(func(_ *placement.Node, d *placement.Disk) { d.Admin = wantedState(plan, *d) })
}

// Remaining returns the moves that a plan needs besides those that run. It refuses if a policy is
// [placement.Unfit], a disk would be too full, or a shard has nowhere to go. The groups of an unfit
// policy that the plan replaces get no moves: re-encoding takes them off their disks. rows are not
// changed.
func Remaining(plan *pb.PlanRow, t *placement.Topology, policies []placement.Policy, rows []placement.PG, opt placement.Options) (*placement.Plan, error) {
	wanted, err := Wanted(plan, t)
	if err != nil {
		return nil, err
	}
	unfit := placement.Unfit(wanted, policies, rows)
	for _, p := range policies {
		if unfit[p.ID] != nil && Successor(plan, p.ID) == 0 {
			return nil, unfit[p.ID]
		}
	}
	rows = slices.DeleteFunc(slices.Clone(rows), func(pg placement.PG) bool { return unfit[pg.Policy] != nil })
	for i := range rows {
		rows[i].Prev = nil
		rows[i].Interim = nil
	}
	rest, err := placement.NewPlan(wanted, wanted, policies, rows, opt)
	if err == nil && len(rest.Stuck) > 0 {
		return nil, &store.Error{
			Op: "plan", Kind: store.KindPrecondition, Hint: "add nodes or disks first",
			Err: fmt.Errorf("no disk can take a shard of %d placement groups", len(rest.Stuck)),
		}
	}
	if err == nil && plan.GetReencoding() != nil {
		spareReplaced(rest, plan, rows, opt)
	}
	return rest, err
}

// spareReplaced drops the moves that balance groups which get other disks anyway.
func spareReplaced(rest *placement.Plan, plan *pb.PlanRow, rows []placement.PG, opt placement.Options) {
	replaced := map[placement.PGID]*placement.PG{}
	for i := range rows {
		if Successor(plan, rows[i].Policy) != 0 {
			replaced[rows[i].ID] = &rows[i]
		}
	}
	rest.Moves = slices.DeleteFunc(rest.Moves, func(m placement.Move) bool {
		spare := replaced[m.PG] != nil && m.Why == placement.WhyBalance
		if spare && opt.SlotBytes != nil {
			rest.Bytes -= opt.SlotBytes(replaced[m.PG])
		}
		return spare
	})
	rest.Ideal = min(rest.Ideal, len(rest.Moves))
}

// setDraining brings the disks into the states that the plan wants, also those that
// were out when it was applied and have returned.
func (p *Planner) setDraining(ctx context.Context) error {
	view := p.client.view
	plan := view.Plan()
	if plan == nil {
		return nil
	}
	topo, err := view.Topology()
	if err != nil {
		return err
	}
	for _, d := range topo.Disks() {
		if want := wantedState(plan, d); want != d.Admin {
			if err := p.setDisk(ctx, view.Disk(d.ID), want, fmt.Sprintf("by plan %d", plan.Number)); err != nil {
				return err
			}
		}
	}
	return nil
}

// carryOut begins the next moves of the applied plan, or ends it. busy says that there
// are moves it can make, which include those of respread.
func (p *Planner) carryOut(ctx context.Context, topo *placement.Topology) (busy bool, err error) {
	view := p.client.view
	plan := view.Plan()
	if plan == nil || plan.DoneMs != 0 {
		return false, nil
	}
	var rows []placement.PG
	resting := map[placement.PGID]*placement.PG{}
	for _, pg := range view.PGs() {
		if rows = append(rows, *pg); pg.Moving() == 0 {
			resting[pg.ID] = pg
		}
	}
	rest, refused := Remaining(plan, topo, view.Policies(), rows, placement.Options{})
	if refused != nil {
		p.log.Debug("plan waits", "why", refused) // its status tells the operator
		return false, nil
	}
	rest.Moves, err = p.aroundFullDisks(topo, rows, rest.Moves)
	if err != nil {
		return false, err
	}
	step := &pb.StepPlan{Number: plan.Number, Done: len(rest.Moves) == 0 && len(resting) == len(rows)}
	moves, room := due(rest.Moves, p.takesNoMove), p.room(topo)-repairReserve
	if slices.ContainsFunc(rows, func(pg placement.PG) bool { return Successor(plan, pg.Policy) != 0 }) {
		// Balance comes last, when it is known where the re-encoded groups went.
		step.Done, moves = false, slices.DeleteFunc(moves, func(m placement.Move) bool { return m.Why == placement.WhyBalance })
		if err := p.setTargets(ctx, topo, plan, rows, moves); err != nil {
			return false, err
		}
	}
	for _, m := range moves {
		if pg := resting[m.PG]; pg != nil && len(step.Pgs) < room {
			next, err := pg.Begin(m)
			if err != nil {
				return false, err
			}
			step.Pgs = append(step.Pgs, &pb.PGRow{Pg: uint32(m.PG), Row: placement.AppendPG(nil, &next)})
		}
	}
	if step.Done || len(step.Pgs) > 0 {
		p.log.Info("plan goes on", "plan", plan.Number, "begun", len(step.Pgs), "left", len(rest.Moves)-len(step.Pgs))
		err = p.client.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_StepPlan{StepPlan: step}}, nil)
	}
	if store.Is(err, store.KindConflict) {
		err = nil
	}
	return len(moves) > 0, err
}

// due returns the moves that may begin: none while a repair has yet to, and those for
// balance last, when it is known where the others went.
func due(moves []placement.Move, noTarget func(placement.DiskID) bool) []placement.Move {
	urgent := placement.WhyBalance
	for _, m := range moves {
		urgent = min(urgent, m.Why)
	}
	if urgent == placement.WhyRepair {
		return nil
	}
	return slices.DeleteFunc(firstMoves(moves), func(m placement.Move) bool {
		return m.Why == placement.WhyBalance && urgent != m.Why || noTarget(m.To)
	})
}
