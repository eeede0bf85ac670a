package placement

import "slices"

// Refill returns moves that give some disks their share of the slots, at most one for each row. No
// other disk gets a slot, and no row survives less afterwards. Rows that are moving are left for the
// next call.
func Refill(t *Topology, policies []Policy, rows []PG, disks []DiskID) ([]Move, error) {
	groups, err := groupRows(t, policies, rows)
	if err != nil {
		return nil, err
	}
	plan := &Plan{}
	for _, g := range groups {
		for _, id := range disks {
			d, known := t.diskAt[id]
			if known && g.pools(g.anywhere()).weight[d] > 0 {
				g.refillFromZone(plan, d)
				g.refillFromOtherZones(plan, d)
			}
		}
	}
	return plan.Moves, nil
}

func (g *group) zoneOfDisk(d int32) int32 { return g.t.zoneOf[g.t.nodeOf[d]] }

// refillFromZone gives d slots from the disks of its zone that are above their targets.
func (g *group) refillFromZone(plan *Plan, d int32) {
	targets := g.targets(g.pools(g.anywhere()), int(g.zoneOfDisk(d)), g.load)
	excess := func(from int32) int32 {
		target, inZone := targets[from]
		if !inZone {
			return 0
		}
		return g.load[from] - target
	}
	for r := 0; r < len(g.rows) && excess(d) < 0; r++ {
		best, most := -1, int32(0)
		for slot, from := range g.row(r) {
			if g.touched[r] == 0 && excess(from) > most && g.mayMove(r, slot, d) {
				best, most = slot, excess(from)
			}
		}
		if best >= 0 {
			g.set(r, best, d)
			g.record(plan, r, best, WhyBalance)
		}
	}
}

// refillFromOtherZones gives d slots from fuller disks of zones that have more slots than its own. Where
// there are more zones than a row needs, a repair moves slots to another zone without harm to the
// spread, so nothing else brings them back.
func (g *group) refillFromOtherZones(plan *Plan, d int32) {
	ps := g.pools(g.anywhere())
	inZone := make([]int32, len(g.t.zones))
	for disk, load := range g.load {
		inZone[g.zoneOfDisk(int32(disk))] += load
	}
	zone := g.zoneOfDisk(d)
	gives := func(from int32) bool {
		return from >= 0 && ps.weight[from] > 0 && inZone[g.zoneOfDisk(from)] > inZone[zone]+1 &&
			float64(g.load[from]-1)/ps.weight[from] >= g.fill(ps, d)
	}
	for r := range g.rows {
		if g.touched[r] != 0 || slices.Contains(g.row(r), d) {
			continue
		}
		best := -1
		for slot, from := range g.row(r) {
			if gives(from) && (best < 0 || g.fill(ps, from) > g.fill(ps, g.row(r)[best])) && g.standsAsWell(r, slot, d) {
				best = slot
			}
		}
		if best >= 0 {
			inZone[g.zoneOfDisk(g.row(r)[best])]--
			inZone[zone]++
			g.set(r, best, d)
			g.record(plan, r, best, WhyBalance)
		}
	}
}

// standsAsWell reports whether row r is spread as well with a slot on d as it is now.
func (g *group) standsAsWell(r, slot int, d int32) bool {
	ps := g.pools(g.homeOf(r))
	if !ps.home.allows(g.t, d) {
		return false
	}
	rank, margin := g.standing(r, slot, ps)
	from := g.row(r)[slot]
	g.set(r, slot, d)
	newRank, newMargin := g.standing(r, slot, ps)
	g.set(r, slot, from)
	return newRank <= rank && !newMargin.Below(margin)
}
