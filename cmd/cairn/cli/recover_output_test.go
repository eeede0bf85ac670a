package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestRecoveryPlanListsLossesAndWarns(t *testing.T) {
	plan := &client.RecoveryPlan{Lost: []string{"a1", "b1"}, Losses: []string{"first", "second\x1b"}, Generation: 1, Finalizes: true}
	text := renderRecovery(plan)
	require.Contains(t, text, "Data may be lost:\n  - first\n  - second\ufffd\n")
	require.Contains(t, text, "Power off a1, b1 first.")
	require.Contains(t, text, "`cairn restore accept`")
	require.Contains(t, text, "finalizes the upgrade")
	plan.Done = true
	require.Contains(t, renderRecovery(plan), "Keep a1, b1 powered off")
}
