package root

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// overflowRest is how long a disk that moves have filled up gets only repairs, unless room is made.
const overflowRest = 6 * time.Hour

// intake is what the planner remembers of a disk that moves go to. A disk that moves were taken
// from drops their shards and seems to have room again. Without this, the same moves would fill it again.
type intake struct {
	usedBefore uint64 // bytes, when no move went to the disk

	overflowed time.Time // when a move was last taken from it
	took       uint64    // bytes that it had gained by then
	plan       uint64    // the number of the plan then; an operator's next plan tries again
}

// space estimates the space of a disk. ok is false if its heartbeat does not tell.
func (p *Planner) space(d placement.DiskID) (_ disk.Space, ok bool) {
	free := p.client.live.Disk(d).GetFree()
	return disk.EstimateSpace(int64(p.client.view.Disk(d).GetBytes()), int64(free)), free > 0
}

// full reports whether a disk has no room for the shards of a move. A small disk rejects large
// shards before it calls itself full.
func (p *Planner) full(d placement.DiskID) bool {
	beat := p.client.live.Disk(d)
	if p.silent(d) || p.failed(d) || beat.GetStarved() {
		return false
	}
	s, ok := p.space(d)
	return data.Health(beat.GetHealth()) == data.Full || ok && s.Short && s.Room < disk.MaxShard
}

// crowded reports whether a disk is full, or would probably be after the moves that it gave up.
func (p *Planner) crowded(d placement.DiskID) bool {
	in := p.intakes[d]
	s, ok := p.space(d)
	rests := time.Since(in.overflowed) < overflowRest && in.plan == p.client.view.Plan().GetNumber()
	return p.full(d) || rests && ok && s.Room < 2*in.took
}

// takesNoRepair reports whether a disk cannot be the target of a repair.
func (p *Planner) takesNoRepair(d placement.DiskID) bool { return p.noTarget(d) || p.full(d) }

// takesNoMove reports whether a disk cannot be the target of a move that can wait.
func (p *Planner) takesNoMove(d placement.DiskID) bool { return p.noTarget(d) || p.crowded(d) }

// noteIntakes records the use of the disks that no move goes to.
func (p *Planner) noteIntakes(rows []placement.PG) {
	busy := map[placement.DiskID]bool{}
	for i := range rows {
		for slot, prev := range rows[i].Prev {
			if prev != 0 {
				busy[rows[i].Holders[slot]] = true
			}
		}
	}
	if p.intakes == nil {
		p.intakes = map[placement.DiskID]intake{}
	}
	for _, d := range p.client.view.Disks() {
		id := placement.DiskID(d.Id)
		in, known := p.intakes[id]
		if beat := p.client.live.Disk(id); beat != nil && (!known || !busy[id]) {
			in.usedBefore = beat.Used
			p.intakes[id] = in
		}
	}
}

func (p *Planner) noteOverflow(d placement.DiskID) {
	in, used := p.intakes[d], p.client.live.Disk(d).GetUsed()
	in.overflowed = time.Now()
	in.took = used - min(in.usedBefore, used)
	in.plan = p.client.view.Plan().GetNumber()
	p.intakes[d] = in
}

// leaveFullDisks takes running moves away from targets that are full. A move goes to another disk
// that serves the group as well, or else back to a disk that it came from. With neither, it waits.
// In each case the row goes on naming the full disk until the slot is complete elsewhere.
func (p *Planner) leaveFullDisks(ctx context.Context, topo *placement.Topology, rows []placement.PG) error {
	p.noteIntakes(rows)
	var repairs, others []placement.Move
	for i := range rows {
		m, ok := p.moveToFullDisk(topo, &rows[i])
		switch {
		case !ok:
		case m.Why == placement.WhyRepair:
			repairs = append(repairs, m)
		default:
			others = append(others, m)
		}
	}
	if err := p.divert(ctx, topo, rows, repairs, p.takesNoRepair); err != nil {
		return err
	}
	return p.divert(ctx, topo, rows, others, p.takesNoMove)
}

// moveToFullDisk returns the first move of a row whose target is full. A row does not say why
// a slot moves: unless its source is lost, it counts as one that spreads the row.
func (p *Planner) moveToFullDisk(topo *placement.Topology, pg *placement.PG) (_ placement.Move, ok bool) {
	for slot, prev := range pg.Prev {
		target := pg.Holders[slot]
		if prev == 0 || !topo.Counted(target) || !p.full(target) {
			continue
		}
		m := placement.Move{PG: pg.ID, Slot: slot, From: prev, To: target, Why: placement.WhySpread}
		if !topo.Counted(prev) {
			m.Why = placement.WhyRepair
		}
		return m, true
	}
	return placement.Move{}, false
}

// divert gives running moves targets that avoid does not rule out.
func (p *Planner) divert(ctx context.Context, topo *placement.Topology, rows []placement.PG, moves []placement.Move, avoid func(placement.DiskID) bool) error {
	if len(moves) == 0 {
		return nil
	}
	view := p.client.view
	targets, err := placement.Redirect(topo.Avoiding(avoid), view.Policies(), rows, moves)
	if err != nil {
		return err
	}
	for i, m := range moves {
		pg := &rows[slices.IndexFunc(rows, func(pg placement.PG) bool { return pg.ID == m.PG })]
		source := usableSource(topo, pg, m.Slot, avoid)
		var next placement.PG
		switch {
		case targets[i] != 0 && len(pg.Interim) < placement.MaxInterim:
			next, err = pg.Redirected(m.Slot, targets[i])
		case source != 0:
			next, err = pg.Reversed(m.Slot, source)
		default:
			continue
		}
		if err != nil {
			return err
		}
		p.log.Info("placement group leaves a full disk", "pg", m.PG, "slot", m.Slot, "from", m.To, "to", next.Holders[m.Slot])
		p.noteOverflow(m.To)
		if err := p.client.SetPG(ctx, &next); err != nil && !store.Is(err, store.KindConflict) {
			return err
		}
	}
	return nil
}

// usableSource returns a disk that a moving slot can go back to, or 0.
func usableSource(topo *placement.Topology, pg *placement.PG, slot int, avoid func(placement.DiskID) bool) placement.DiskID {
	for _, d := range pg.SourcesOf(slot) {
		if topo.Counted(d) && !avoid(d) {
			return d
		}
	}
	return 0
}

// aroundFullDisks changes the moves of a plan that go to crowded disks. Those for balance are
// dropped, with the moves of their rows that follow. The first move of a row gets another target if
// one is as good. The others stay, and wait.
func (p *Planner) aroundFullDisks(topo *placement.Topology, rows []placement.PG, moves []placement.Move) ([]placement.Move, error) {
	var kept, blocked []placement.Move
	var blockedAt []int // in kept
	seen := map[placement.PGID]bool{}
	dropped := map[placement.PGID]bool{}
	for _, m := range moves {
		crowded := p.crowded(m.To)
		if dropped[m.PG] || crowded && m.Why == placement.WhyBalance {
			dropped[m.PG] = true
			continue
		}
		if crowded && !seen[m.PG] && m.Why != placement.WhyRepair {
			blocked = append(blocked, m)
			blockedAt = append(blockedAt, len(kept))
		}
		seen[m.PG] = true
		kept = append(kept, m)
	}
	if len(blocked) == 0 {
		return kept, nil
	}
	targets, err := placement.Redirect(topo.Avoiding(p.takesNoMove), p.client.view.Policies(), rows, blocked)
	for i, to := range targets {
		if to != 0 {
			kept[blockedAt[i]].To = to
		}
	}
	return kept, err
}
