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

func TestRepeatedRecoveryDeniesNoLoss(t *testing.T) {
	const denial = "No acknowledged write is lost"
	require.Contains(t, renderRecovery(&client.RecoveryPlan{Lost: []string{"a1"}}), denial)
	require.NotContains(t, renderRecovery(&client.RecoveryPlan{}), denial)
	for _, plan := range []*client.RecoveryPlan{{CollectionHeld: true}, {Lost: []string{"a1"}, CollectionHeld: true}, {Lost: []string{"a1"}, Generation: 2}} {
		text := renderRecovery(plan)
		require.NotContains(t, text, denial)
		require.Contains(t, text, "may have lost")
		require.Contains(t, text, "`cairn restore accept`")
	}
}
