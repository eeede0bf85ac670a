package root

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// SlowReason is that of a disk that the planner drains by itself.
const SlowReason = "it was ten times slower than its peers"

// findSlow has the slow disks marked in the answers to heartbeats.
func (p *Planner) findSlow() {
	beat := func(d *pb.DiskRow) *pb.DiskBeat { return p.client.live.Disk(placement.DiskID(d.Id)) }
	p.outliers.judge(p.client.view.Disks(), beat, time.Now())
	p.server.beats.setSlow(p.outliers.with(avoidStrikes, time.Now()))
}

func (b *beats) setSlow(disks []uint32) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.slow = disks
}

// drainSlow applies a plan that empties a disk which has stayed slow, if no other is slow and
// that is safe. It asks once a strike. A planner that dies between the two commands loses
// only the reason.
func (p *Planner) drainSlow(ctx context.Context, topo *placement.Topology) error {
	view, slow := p.client.view, p.outliers.with(drainStrikes, time.Now())
	if len(slow) != 1 || len(p.outliers.with(avoidStrikes, time.Now())) != 1 {
		return nil
	}
	r := p.outliers.disks[slow[0]]
	r.strikes = drainStrikes - 1
	plan := p.drainPlan(topo, slow[0])
	if plan == nil {
		return nil
	}
	r.strikes = avoidStrikes // an operator who cancels the drain is not overruled at once
	if err := p.client.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_ApplyPlan{ApplyPlan: &pb.ApplyPlan{Plan: plan}}}, nil); err != nil {
		return err
	}
	return p.setDisk(ctx, view.Disk(placement.DiskID(slow[0])), placement.DiskDraining, SlowReason)
}

// drainPlan returns nil if an operator's drain would be refused, or anything else is going on.
// A drained disk that is still there counts as that, so that no error of judgement empties
// one disk after another.
func (p *Planner) drainPlan(topo *placement.Topology, disk uint32) *pb.PlanRow {
	view := p.client.view
	last := view.Plan()
	if last != nil && last.DoneMs == 0 {
		return nil
	}
	var used, slots int64
	for _, d := range topo.Disks() {
		released := slices.Contains(last.GetDisks(), uint32(d.ID)) && p.awaited(view.Disk(d.ID)) // it is marked out after down_out
		if d.Admin == placement.DiskDraining || released || d.Admin == placement.DiskIn && p.noTarget(d.ID) {
			return nil
		}
		used += int64(p.client.live.Disk(d.ID).GetUsed())
	}
	var rows []placement.PG
	for _, pg := range view.PGs() {
		if pg.Moving() > 0 || p.client.lacking(pg) != 0 {
			return nil
		}
		rows, slots = append(rows, *pg), slots+int64(len(pg.Holders))
	}
	plan := &pb.PlanRow{Number: last.GetNumber() + 1, Nodes: last.GetNodes(), Disks: append(slices.Clone(last.GetDisks()), disk)}
	rest, err := Remaining(plan, topo, view.Policies(), rows, placement.Options{SlotBytes: func(*placement.PG) int64 { return used / slots }})
	if err != nil {
		p.log.Warn("a slow disk cannot be drained", "disk", disk, "why", err)
		return nil
	}
	plan.Ideal = uint64(rest.Ideal)
	return plan
}
