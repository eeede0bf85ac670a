package console

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestShardsThatWereNotCountedAreUnknown(t *testing.T) {
	for health, want := range map[string]any{"healthy": "0", "hung": "Unknown", "failed": "Unknown"} {
		disks := nodeDisks(client.Node{Reachable: true, Disks: []client.Disk{{State: "in", Health: health, Used: 1, Free: 1}}})
		require.Equal(t, []any{want, want}, disks.Rows[0][4:6], health)
	}
}

func TestDisksNameTheirHardware(t *testing.T) {
	d := client.Disk{State: "in", Health: "healthy", Path: "/srv/1", Device: "/dev/sdb", Serial: "WD-1", Used: 1, Free: 1, Fill: new(0.9), Latency: 0.0125}
	var page strings.Builder
	require.NoError(t, nodeDisks(client.Node{Reachable: true, Disks: []client.Disk{d}}).Render(t.Context(), &page))
	for _, text := range []string{"/srv/1", "/dev/sdb", "Serial WD-1", "90 % full", "12.50 ms"} {
		require.Contains(t, page.String(), text)
	}
}
