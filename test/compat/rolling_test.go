package compat

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

// rollingUpgrade starts six nodes of a release under the load of S3, NBD and FUSE clients. It upgrades
// them one at a time, rolls them back, upgrades them again and finalizes while a node is killed. No
// request of a client that fails over may fail, and `cairn chaos` checks the history of all requests.
func rollingUpgrade(t *testing.T, released string) {
	// TestRollingUpgrade in test/e2e checks the real stall limit; this test shares the host with others.
	cmd := exec.CommandContext(t.Context(), today, "chaos", t.TempDir(),
		"--nemeses=upgrade", "--previous-binary", released, "--hold=2s", "--max-stall=1m")
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	require.NoError(t, err, "%s", out)
	t.Logf("%s", out)
}
