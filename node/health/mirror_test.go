package health

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGroupIsNotSaidToRunWithoutItsOnlyVoter(t *testing.T) {
	f := oneMachine(t, 3)
	f.Reports[1].MetaFull = true
	require.Contains(t, conditionNamed(t, Compute(f), "group-reduced").What, "has no replica that accepts all writes")
}

func TestPausedCollectionIsReported(t *testing.T) {
	f := oneMachine(t, 3)
	f.Reports[1].CollectionHeld = "/d2 is missing"
	require.Contains(t, conditionNamed(t, Compute(f), "collection-paused").What, "/d2")
}
