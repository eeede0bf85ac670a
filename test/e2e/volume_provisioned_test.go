package e2e

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

func TestOverProvisioningIsShownAndLimited(t *testing.T) {
	c := startCluster(t, testproc.Options{Zones: 1, Nodes: 1, Settings: []string{"max_provisioned_percent: 1000"}})
	n := c.Node("a1")
	shown := func() bool {
		out, err := n.Cairn(t.Context(), "status")
		return err == nil && strings.Contains(string(out), "1 GiB of volumes are provisioned")
	}
	var status client.Status
	measured := func() bool {
		out, err := n.Cairn(t.Context(), "status", "--json")
		return err == nil && json.Unmarshal(out, &status) == nil && status.Capacity.Usable > 0
	}
	require.Eventually(t, measured, 2*time.Minute, 100*time.Millisecond)
	_, err := n.Cairn(t.Context(), "volume", "create", "small", "--size", "1GiB")
	require.NoError(t, err)
	require.Eventually(t, shown, 2*time.Minute, 100*time.Millisecond)

	gib := 11*status.Capacity.Raw>>30 + 1
	if gib > 16<<10 {
		t.Skip("no single volume exceeds the limit on a disk of this size")
	}
	_, err = n.Cairn(t.Context(), "volume", "create", "large", "--size", fmt.Sprint(gib, "GiB"))
	require.ErrorContains(t, err, "max_provisioned_percent allows")
}
