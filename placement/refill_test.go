package placement

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// finishMoves applies the moves that next returns, until there are none.
func finishMoves(t require.TestingT, rows []PG, next func() ([]Move, error)) (all []Move) {
	for round := 0; ; round++ {
		require.Less(t, round, 50, "the moves do not end")
		moves := must(next())
		if len(moves) == 0 {
			return all
		}
		for _, m := range moves {
			pg := &rows[slices.IndexFunc(rows, func(pg PG) bool { return pg.ID == m.PG })]
			begun := must(pg.Begin(m))
			*pg = must(begun.Done(m.Slot, m.To))
		}
		all = append(all, moves...)
	}
}

// loseAndRefill marks disk 1 out until it is rebuilt, takes it in again, and refills it.
func loseAndRefill(t require.TestingT, top *Topology, policies []Policy, rows []PG) {
	without := must(top.Edit(func(_ *Node, d *Disk) {
		if d.ID == 1 {
			d.Admin = DiskOut
		}
	}))
	finishMoves(t, rows, func() ([]Move, error) { return Replace(without, policies, rows) })
	spread := func() ([]Move, error) { return must(Spread(top, policies, rows)).Moves, nil }
	finishMoves(t, rows, spread)
	violations := len(must(Check(top, policies, rows)))
	for _, m := range finishMoves(t, rows, func() ([]Move, error) { return Refill(top, policies, rows, []DiskID{1}) }) {
		require.EqualValues(t, 1, m.To)
	}
	require.LessOrEqual(t, len(must(Check(top, policies, rows))), violations)
	require.Empty(t, must(spread()), "the planner would undo the refill")
}

func TestRefillGivesADiskItsShare(t *testing.T) {
	for _, shape := range [][3]int{{1, 1, 8}, {1, 5, 2}, {3, 1, 2}, {3, 4, 3}, {5, 1, 1}, {14, 1, 1}} {
		t.Run(fmt.Sprint(shape), func(t *testing.T) {
			top := uniform(shape[0], shape[1], shape[2])
			policies := must(ChoosePolicies(top))
			rows := must(Build(top, policies, Counts(top, policies), 1))
			slots := func() (n int) {
				for i := range rows {
					if rows[i].Has(1) {
						n++
					}
				}
				return n
			}
			before := slots()
			loseAndRefill(t, top, policies, rows)
			require.InEpsilon(t, before, slots(), 0.1)
		})
	}
}

func TestRefillEndsAndHarmsNoRow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		top := drawTopology(t)
		policies := must(ChoosePolicies(top))
		loseAndRefill(t, top, policies, must(Build(top, policies, fewCounts(policies), 1)))
	})
}
