package placement

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func codes(policies []Policy) (names []string) {
	for _, p := range policies {
		names = append(names, p.Code())
	}
	return names
}

func TestThreeDisksGetCopiesBesideTheirCode(t *testing.T) {
	top := uniform(1, 1, 3)
	policies := must(ChoosePolicies(top))
	require.Equal(t, []string{"RS(2,1)", "2 copies"}, codes(policies))
	require.Empty(t, must(Widen(top, policies)).Added)

	w := must(Widen(top, policies[:1]))
	require.Equal(t, policies[1:], w.Added, "a cluster that was formed without them")
	require.Empty(t, w.Successors)

	threeCopies := must(ChoosePolicies(uniform(1, 1, 4)))[1]
	policies[0].ID = 3
	require.Empty(t, must(Widen(top, []Policy{threeCopies, policies[0]})).Added, "a machine that had four disks")
}

func TestStandardPoliciesOfOneMachineHaveSuccessorsOnSeveral(t *testing.T) {
	for disks := 1; disks <= 12; disks++ {
		policies := must(ChoosePolicies(uniform(1, 1, disks)))
		for _, grown := range []*Topology{uniform(3, 1, disks), uniform(1, 3, disks), uniform(3, 2, disks)} {
			w, err := Widen(grown, policies)
			require.NoError(t, err, "%d disks", disks)
			for _, old := range policies {
				if old.Class != store.ClassStandard {
					continue
				}
				next := w.Successors[old.ID]
				require.Contains(t, w.Added, next, "%d disks, %s", disks, old.Code())
				require.GreaterOrEqual(t, next.Level, LevelNode)
			}
		}
	}
	_, err := Widen(uniform(1, 2, 4), must(ChoosePolicies(uniform(1, 1, 4))))
	require.ErrorContains(t, err, "now the data survives", "two copies survive fewer disks than RS(2,2)")
}
