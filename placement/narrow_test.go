package placement

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

func TestNarrowingLife(t *testing.T) {
	row := PG{ID: 4, Policy: 1, Gen: 5, Encoding: 3, Holders: []DiskID{1, 2, 3, 4}}
	targeted := row.Targeted(Policy{ID: 2, K: 2, M: 1}, []DiskID{1, 2, 3})
	switched := targeted.Switched()
	old, next := row.Encoding.Index(0), switched.Encoding.Index(1)
	require.True(t, targeted.Needs(1, old) && targeted.Needs(2, next), "both encodings are kept until the switch")
	require.True(t, switched.Needs(2, next))
	require.False(t, switched.Needs(1, old), "the wider encoding goes")
	require.True(t, switched.Needs(1, Encoding(5).Index(0)), "a row from a backup")

	first := PG{ID: 4, Policy: 1, Gen: 5, Holders: []DiskID{1, 2, 3, 4}}
	abandoned := first.Targeted(Policy{ID: 2, K: 2, M: 1}, []DiskID{1, 2, 3})
	retargeted := abandoned.Targeted(Policy{ID: 3, K: 1, M: 1}, []DiskID{1, 2})
	copies := retargeted.Switched()
	require.False(t, copies.Needs(2, next), "an abandoned target goes")

	for _, pg := range []PG{targeted, switched, retargeted, copies} {
		b := AppendPG(nil, &pg)
		require.EqualValues(t, pgFormatNarrowed, b[0])
		require.Equal(t, pg, must(DecodePG(4, b)))
		_, err := DecodePG(4, b[:len(b)-1])
		require.Error(t, err)
	}
	elsewhere := abandoned.Targeted(Policy{ID: 2, K: 2, M: 1}, []DiskID{2, 3, 4})
	require.EqualValues(t, pgFormatReencoded, AppendPG(nil, &elsewhere)[0], "a wider code needs no new format")
}

// Whatever is drained, every class has a policy afterwards whose groups can be placed and can
// acknowledge writes.
func TestNarrowServesEveryClass(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		topo := drawTopology(t)
		policies := must(ChoosePolicies(topo))
		rows := must(Build(topo, policies, fewCounts(policies), 1))
		stays := rapid.SliceOfN(rapid.IntRange(1, len(topo.disks)), 1, 2*len(topo.disks)).Draw(t, "disks that stay")
		topo = must(topo.Edit(func(_ *Node, d *Disk) {
			if !slices.Contains(stays, int(d.ID)) {
				d.Admin = DiskDraining
			}
		}))
		w, unfit := must(Narrow(topo, policies, rows)), Unfit(topo, policies, rows)
		require.Len(t, w.Successors, len(unfit))
		open := slices.DeleteFunc(slices.Concat(policies, w.Added), func(p Policy) bool { return unfit[p.ID] != nil })
		for _, next := range w.Successors {
			require.Contains(t, open, next)
		}
		built := must(Build(topo, open, fewCounts(open), 1000))
		for class := store.ClassStandard; class.Known(); class++ {
			for _, size := range []int{1, store.MaxBlob} {
				p, ok := Select(open, class, size)
				require.True(t, ok)
				sets := CopysetsOf(topo, p, built)
				require.NotEmpty(t, sets, p.Label)
				require.True(t, p.Acked(&PG{Holders: sets[0]}, topo, p.All()), p.Label)
			}
		}
	})
}
