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
	c := startCluster(t, testproc.Options{Zones: 1, Nodes: 1, Settings: []string{"max_provisioned_percent: 400"}})
	n := c.Node("a1")
	var status client.Status
	shows := func(text string) func() bool {
		return func() bool {
			out, _ := n.Cairn(t.Context(), "status") // the exit code is the verdict
			return strings.Contains(string(out), text)
		}
	}
	_, err := n.Cairn(t.Context(), "volume", "create", "small", "--size", "1GiB")
	require.NoError(t, err)
	require.Eventually(t, shows("1 GiB of volumes are provisioned"), 2*time.Minute, 100*time.Millisecond)

	out, _ := n.Cairn(t.Context(), "status", "--json")
	require.NoError(t, json.Unmarshal([]byte(out), &status))
	require.EqualValues(t, 1<<30, status.Capacity.Provisioned)
	gib := 5*status.Capacity.Raw>>30 + 1
	if gib > 16<<10 {
		t.Skip("no single volume exceeds the limit on a disk of this size")
	}
	_, err = n.Cairn(t.Context(), "volume", "create", "large", "--size", fmt.Sprint(gib, "GiB"))
	require.ErrorContains(t, err, "max_provisioned_percent allows")
}
