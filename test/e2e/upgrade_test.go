package e2e

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

// Six nodes are upgraded, rolled back, upgraded again and finalized under load.
func TestRollingUpgrade(t *testing.T) {
	if !*long {
		t.Skip("needs -long")
	}
	cmd := exec.CommandContext(t.Context(), cairnBinary, "chaos", t.TempDir(), "--nemeses=upgrade", "--hold=2s")
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	require.NoError(t, err, "%s", out)
}
