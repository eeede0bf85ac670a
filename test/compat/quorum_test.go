package compat

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

// A release may have formed its groups with fewer voters. No command is needed to gain the others.
func TestClusterReachesSixVoters(t *testing.T) {
	t.Parallel()
	eachOldRelease(t, func(t *testing.T, r release) {
		dir := unpack(t, r.file(dataFile))
		c, dev := startDev(t, today, filepath.Join(dir, clusterDir), dataFlags...)
		eventually(t, func() error {
			var status client.Status
			require.NoError(t, json.Unmarshal([]byte(c.run(t, "status", "--json")), &status))
			if status.Verdict != "healthy" || !strings.Contains(status.Metadata.Margin, "1 zone and 1 more node") {
				return fmt.Errorf("%s; metadata %s", status.Summary, status.Metadata.Margin)
			}
			return nil
		})
		c.run(t, "zone", "kill", "b")
		c.run(t, "node", "kill", "c2")
		c.run(t, "recover", "--lost", "b1,b2,c2", "--yes")
		inv := readJSON[inventory](t, filepath.Join(dir, inventoryAtKill))
		t.Run("accounts", func(t *testing.T) { inv.verifyAccounts(t, c) })
		t.Run("files", func(t *testing.T) { inv.verifyFiles(t, c) })
		dev.stop(t)
	})
}
