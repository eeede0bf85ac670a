package root

import (
	"context"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Successor returns the policy that a plan, which may be nil, replaces another by; 0: none.
func Successor(plan *pb.PlanRow, old placement.PolicyID) placement.PolicyID {
	return placement.PolicyID(plan.GetReencoding().GetSuccessors()[uint32(old)])
}

// awaitsReencoding reports whether a group is to leave disks by being re-encoded. To move its
// other shards meanwhile would only delay that.
func awaitsReencoding(plan *pb.PlanRow, topo *placement.Topology, pg *placement.PG) bool {
	return Successor(plan, pg.Policy) != 0 && !topo.AllIn(pg.Holders)
}

// CanBackfill reports whether a group has a moving slot with a disk that counts. Re-encoding waits
// for such a slot. One whose target and sources are all lost may never move again.
func CanBackfill(topo *placement.Topology, pg *placement.PG) bool {
	for slot, prev := range pg.Prev {
		if prev != 0 && slices.ContainsFunc(pg.DisksOf(slot), topo.Counted) {
			return true
		}
	}
	return false
}

// setTargets gives targets to groups that the plan re-encodes, a bounded number at a time,
// and new ones to those whose disks are leaving. A group with a move to make gets none.
func (p *Planner) setTargets(ctx context.Context, topo *placement.Topology, plan *pb.PlanRow, rows []placement.PG, moves []placement.Move) error {
	if p.client.view.Cluster().CollectionHeld {
		return nil // old shards could not be dropped, and both encodings would fill the disks
	}
	room, moving := maxMoving-repairReserve, map[placement.PGID]bool{}
	draining := map[placement.PolicyID]bool{}
	for _, m := range moves {
		moving[m.PG] = true
		if m.Why == placement.WhyDrain {
			draining[p.client.view.PG(m.PG).Policy] = true
		}
	}
	var waiting, next []*placement.PG
	space := newTargetSpace(topo, p.client.live, plan.Reencoding)
	for i := range rows {
		switch pg := &rows[i]; {
		case pg.Target != nil && topo.AllIn(pg.Target.Holders) && p.mayLackData(topo, pg):
			// It may wait for its lost disks for ever, and must not use up the room of the others.
		case pg.Target != nil && topo.AllIn(pg.Target.Holders):
			room--
			space.promise(pg.Target.Holders)
		case Successor(plan, pg.Policy) != 0 && !CanBackfill(topo, pg) && !moving[pg.ID]:
			waiting = append(waiting, pg)
		}
	}
	for _, to := range p.client.view.Policies() {
		if draining[to.ID] {
			continue // its groups that are on the remaining disks so far do not cover them evenly
		}
		sets := placement.CopysetsOf(topo, to, rows)
		for _, pg := range waiting {
			if Successor(plan, pg.Policy) == to.ID && len(sets) > 0 && len(next) < room && space.fits(sets.For(pg.ID)) {
				space.promise(sets.For(pg.ID))
				next = append(next, new(pg.Targeted(to, sets.For(pg.ID))))
			}
		}
	}
	if len(next) == 0 {
		return nil
	}
	p.log.Info("placement groups are to be re-encoded", "begun", len(next), "left", len(waiting)-len(next))
	if err := p.client.setPGs(ctx, next...); !store.Is(err, store.KindConflict) {
		return err
	}
	return nil
}

// mayLackData reports whether some blobs of a group may be only on disks that are marked out.
func (p *Planner) mayLackData(topo *placement.Topology, pg *placement.PG) bool {
	policy := p.client.view.Policy(pg.Policy)
	return policy != nil && !placement.Listable(topo, *policy, pg) || p.withoutSources(topo, pg)
}

// addPolicies opens the policies of a plan, with their groups, and seals those they replace.
func (ch *change) addPolicies(a *pb.ApplyPlan) error {
	if err := ch.setPGs(&pb.SetPGs{Pgs: a.Pgs}); err != nil {
		return err
	}
	if err := ch.putPolicies(a.Policies); err != nil {
		return err
	}
	return ch.setReplaced(a.Plan, placement.StateSealed)
}

func (ch *change) putPolicies(rows []*pb.PolicyRow) error {
	for _, p := range rows {
		id := placement.PolicyID(p.Policy)
		if _, err := placement.DecodePolicy(id, p.Row); err != nil {
			return err
		}
		ch.tx.Put(keyPolicy(id), p.Row)
	}
	return nil
}

// setReplaced sets the state of the policies that a plan replaces.
func (ch *change) setReplaced(plan *pb.PlanRow, state placement.State) error {
	for _, old := range slices.Sorted(maps.Keys(plan.GetReencoding().GetSuccessors())) {
		id := placement.PolicyID(old)
		raw, _, err := ch.tx.Get(keyPolicy(id))
		if err != nil {
			return err
		}
		p, err := placement.DecodePolicy(id, raw)
		if err != nil {
			return err
		}
		p.State = state
		ch.tx.Put(keyPolicy(id), placement.AppendPolicy(nil, p))
	}
	return nil
}

// EncodePlacement returns policies and groups as commands carry them.
func EncodePlacement(policies []placement.Policy, rows []placement.PG) (ps []*pb.PolicyRow, pgs []*pb.PGRow) {
	for _, p := range policies {
		ps = append(ps, &pb.PolicyRow{Policy: uint32(p.ID), Row: placement.AppendPolicy(nil, p)})
	}
	for i := range rows {
		pgs = append(pgs, &pb.PGRow{Pg: uint32(rows[i].ID), Row: placement.AppendPG(nil, &rows[i])})
	}
	return ps, pgs
}
