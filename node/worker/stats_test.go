package worker_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnreadableDebtsAreNotReportedAsNone(t *testing.T) {
	n := startOne(t).Node("a1")
	g := n.Groups()[1]
	stats, err := n.Worker().PayDebts(t.Context(), g)
	require.NoError(t, err)
	require.False(t, stats.DebtsIncomplete)

	require.NoError(t, g.Close())
	stats, err = n.Worker().PayDebts(t.Context(), g)
	require.Error(t, err)
	require.True(t, stats.DebtsIncomplete)
}
