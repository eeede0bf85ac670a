package placement

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestARedirectedMoveKeepsItsEarlierTarget(t *testing.T) {
	pg := PG{ID: 1, Gen: 1, Holders: []DiskID{1, 4, 7}}
	pg = must(pg.Begin(Move{PG: 1, Slot: 2, From: 7, To: 8}))
	pg = must(pg.Redirected(2, 9))
	require.Equal(t, []DiskID{9, 7, 8}, pg.DisksOf(2))
	require.True(t, pg.Has(8))
	require.True(t, pg.Needs(8, 2))
	require.False(t, pg.Needs(8, 1))
	_, err := pg.Begin(Move{PG: 1, Slot: 0, From: 1, To: 8})
	require.Error(t, err, "two shards of a blob would be on one disk")

	without8 := func(d DiskID) bool { return d != 8 }
	require.Equal(t, 1, BlobMargin(uniform(3, 3, 1), 1, &pg, 0, without8).Disks, "a blob may have its third copy there")

	row := AppendPG(nil, &pg)
	require.Equal(t, pg, must(DecodePG(1, row)))
	for n := range row {
		_, err := DecodePG(1, row[:n])
		require.True(t, store.Is(err, store.KindCorrupt), "%d bytes: %v", n, err)
	}

	toInterim, toPrev := must(pg.Reversed(2, 8)), must(pg.Reversed(2, 7))
	require.Equal(t, []DiskID{8, 7, 9}, toInterim.DisksOf(2))
	require.Equal(t, []DiskID{7, 9, 8}, toPrev.DisksOf(2))
	require.Equal(t, PG{ID: 1, Gen: 4, Holders: []DiskID{1, 4, 9}}, must(pg.Done(2, 9)))
}

func TestRedirectKeepsTheToleranceUnlessItRepairs(t *testing.T) {
	policies := []Policy{{ID: 1, K: 1, M: 2, Level: LevelZone}}
	resting := PG{ID: 1, Policy: 1, Holders: []DiskID{1, 4, 7}}
	move := Move{PG: 1, Slot: 2, From: 7, To: 8, Why: WhyDrain}
	target := func(pg PG, why Reason, full ...DiskID) DiskID {
		move.Why = why
		topo := uniform(3, 3, 1).Avoiding(func(d DiskID) bool { return d == 7 || slices.Contains(full, d) })
		return must(Redirect(topo, policies, []PG{pg}, []Move{move}))[0]
	}
	for _, pg := range []PG{resting, must(resting.Begin(move))} {
		require.Equal(t, DiskID(9), target(pg, WhyDrain, 8))
		require.Zero(t, target(pg, WhyDrain, 8, 9), "the other zones have a copy each")
		require.Contains(t, []DiskID{2, 3, 5, 6}, target(pg, WhyRepair, 8, 9))
	}
}
