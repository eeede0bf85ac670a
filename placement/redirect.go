package placement

// Redirect finds other targets for moves, planned or running, whose own cannot take the shards.
// It returns a disk for each move, or 0 if there is none on which the row is spread as well. A
// repair takes any disk, as in [Replace]. A row may have one move only. Disks that must not be
// targets are excluded with [Topology.Avoiding].
func Redirect(t *Topology, policies []Policy, rows []PG, moves []Move) ([]DiskID, error) {
	groups, err := groupRows(t, policies, rows)
	if err != nil {
		return nil, err
	}
	moveOf := make(map[PGID]int, len(moves))
	for i, m := range moves {
		moveOf[m.PG] = i
	}
	targets := make([]DiskID, len(moves))
	for _, g := range groups {
		for r, pg := range g.rows {
			if i, ok := moveOf[pg.ID]; ok {
				targets[i] = g.redirect(r, moves[i])
			}
		}
	}
	return targets, nil
}

func (g *group) redirect(r int, m Move) DiskID {
	planned, known := g.t.diskAt[m.To]
	if !known {
		return 0
	}
	ps, before := g.pools(g.homeOf(r)), g.row(r)[m.Slot]
	g.set(r, m.Slot, planned)
	rank, margin := g.standing(r, m.Slot, ps)
	if g.relocate(r, m.Slot) {
		to := g.row(r)[m.Slot]
		newRank, newMargin := g.standing(r, m.Slot, ps)
		asGood := ps.home.allows(g.t, to) && newRank <= rank && !newMargin.Below(margin)
		if id := g.t.disks[to].ID; !g.rows[r].Has(id) && (asGood || m.Why == WhyRepair) {
			return id
		}
	}
	g.set(r, m.Slot, before)
	return 0
}

// standing returns the rank of a slot, and the margin of its row, where they are planned to be.
func (g *group) standing(r, slot int, ps *pools) (int, Margin) {
	row := g.row(r)
	var s shards
	for _, d := range row {
		if d >= 0 && g.t.disks[d].Admin.Counted() {
			s.add(g.t.nodeOf[d], g.t.zoneOf[g.t.nodeOf[d]])
		}
	}
	g.census.take(g.t, ps, row, slot)
	return g.census.rankHere(g.t, row, slot, int(g.policy.M)), s.margin(int(g.policy.K))
}
