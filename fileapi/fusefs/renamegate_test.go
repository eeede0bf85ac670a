package fusefs

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestRenameGateHoldsOnlyTheThreadThatRenamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g renameGate
		defer g.close()()
		g.renamed(0)
		g.renamed(7)
		require.True(t, g.holds(7))
		require.False(t, g.holds(8))
		require.False(t, g.holds(0))
	})
}
