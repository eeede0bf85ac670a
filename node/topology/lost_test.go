package topology

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// recoveredToOne is the first of three nodes after a recovery, and after the repairs that its disks allow.
func recoveredToOne(t *testing.T, disks int) *health.Facts {
	f := formed(t, disks, "a1", "b1", "c1")
	f.Cluster.CollectionHeld = true
	f.Removed = f.Nodes[1:]
	f.Nodes = f.Nodes[:1]
	f.Groups[0].Members = slices.DeleteFunc(f.Groups[0].Members, func(m *pb.GroupMember) bool { return m.Node != 1 })
	for _, d := range f.Disks[disks:] {
		d.Admin = uint32(placement.DiskOut)
	}
	topo, err := f.Topology()
	require.NoError(t, err)
	moves, err := placement.Replace(topo, f.Policies, f.PGs)
	require.NoError(t, err)
	for _, m := range moves {
		i := slices.IndexFunc(f.PGs, func(pg placement.PG) bool { return pg.ID == m.PG })
		f.PGs[i].Holders[m.Slot] = m.To
	}
	return f
}

func TestTheLastNodeOfThreeGetsCodesOfItsOwn(t *testing.T) {
	for i, code := range []string{"single copy", "2 copies", "RS(2,1)"} {
		f := recoveredToOne(t, i+1)
		require.Contains(t, fmt.Sprint(health.Compute(f).Conditions), "left for the erasure code", code)
		p, err := shrink(t, f)
		require.NoError(t, err, code)
		require.Contains(t, p.Reencode[0].To, code)
		storePlan(t, f, p)
		after, err := f.Outlook(health.Loss{})
		require.NoError(t, err)
		require.False(t, after.OutlivedItsCodes(), code)
	}
}

func TestTheWideClassOfOneMachineFollowsTheStandard(t *testing.T) {
	one, f := formed(t, 9, "a1"), formed(t, 9, "a1", "b1", "c1")
	wide, _ := placement.Select(one.Policies, store.ClassWide, store.MaxBlob)
	require.Equal(t, store.ClassWide, wide.Class)
	wideRows := slices.DeleteFunc(slices.Clone(one.PGs), func(pg placement.PG) bool { return pg.Policy != wide.ID })
	movesWide := func() {
		t.Helper()
		p, err := Reencode(t.Context(), f, oneShard(4096))
		require.NoError(t, err)
		last := p.Reencode[len(p.Reencode)-1]
		require.Equal(t, "wide", last.FromClass)
		require.Contains(t, last.To, "3 copies")
	}

	// The standard class was re-encoded without it.
	for _, pg := range wideRows {
		pg.ID = f.PGs[len(f.PGs)-1].ID + 1
		f.PGs = append(f.PGs, pg)
	}
	f.Policies = append(f.Policies, wide)
	movesWide()

	f.Policies = one.Policies
	f.PGs = one.PGs
	movesWide()
}
