package operator

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/kube"
)

// Every change between two sets of stoppable pods is checked after each write. The operator is
// killed after any number of writes, and its successor has a third set.
func TestBudgetChanges(t *testing.T) {
	all := []string{"p0", "p1", "p2"}
	sets := [][]string{nil}
	for _, name := range all {
		for _, s := range sets {
			sets = append(sets, append(slices.Clone(s), name))
		}
	}
	type budgets map[string]kube.BudgetSpec
	changes := func(b budgets, names []string) []budgetChange {
		return budgetChanges(map[string]string{"app": "cairn"}, b[heldSuffix], b[stoppableSuffix], names)
	}
	write := func(b budgets, names []string, limit int) {
		for i, c := range changes(b, names) {
			if i == limit {
				return
			}
			b[c.suffix] = c.spec
			require.Equal(t, c.suffix == stoppableSuffix && len(names) > 0, c.grants)
			require.NotEmpty(t, c.spec.Selector.Requirements[0].Values)
			require.Equal(t, "NotIn", b[heldSuffix].Selector.Requirements[0].Operator)
			for _, name := range all {
				require.True(t, !listed(b[heldSuffix], name) || listed(b[stoppableSuffix], name), "%s is in no budget", name)
			}
		}
	}
	for _, first := range sets {
		for _, second := range sets {
			for killedAfter := range 4 {
				for _, third := range sets {
					b := budgets{}
					write(b, first, -1)
					write(b, second, killedAfter)
					write(b, third, -1)
					for _, name := range all {
						require.Equal(t, slices.Contains(third, name), listed(b[stoppableSuffix], name))
						require.Equal(t, slices.Contains(third, name), listed(b[heldSuffix], name))
					}
					require.Equal(t, max(len(third)-1, 0), *b[stoppableSuffix].MinAvailable)
					require.Zero(t, *b[heldSuffix].MaxUnavailable)
					require.Empty(t, changes(b, third), "a round without news writes nothing")
				}
			}
		}
	}
}
