package ui

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestMapShowsNoUsageOfANodeThatDoesNotRespond(t *testing.T) {
	for reachable, want := range map[bool]string{true: "0 B", false: "no report"} {
		disk := client.Disk{ID: 1, State: "in", Health: "healthy", Free: 1 << 30}
		node := client.Node{Name: "a1", State: "up", Reachable: reachable, Disks: []client.Disk{disk}}
		m := Map{Zones: []client.Zone{{Name: "a", Nodes: []client.Node{node}}}, URL: func(string, string) string { return "" }}
		var page strings.Builder
		require.NoError(t, m.Render(t.Context(), &page))
		require.Contains(t, page.String(), want)
	}
}
