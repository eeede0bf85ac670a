package console

import (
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
