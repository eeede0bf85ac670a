package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestCheckAdvisesDeletingOnlyWhatIsGone(t *testing.T) {
	render := func(found ...client.DanglingReference) string {
		return renderCheck(&client.RestoreCheck{Dangling: found})
	}
	gone := client.DanglingReference{Container: "bucket b", Item: "key a", Blob: "1", Gone: true}
	for _, unreadable := range []client.DanglingReference{
		{Container: "bucket b", Item: "its encrypted objects", Error: "no root key"},
		{Container: "bucket b", Item: "key b", Blob: "2", Error: "disks are down"},
		{Container: "vol-1", Item: "its newest writes", Error: "too few replicas"},
	} {
		for _, text := range []string{render(unreadable), render(gone, unreadable)} {
			require.Contains(t, text, unreadable.Item+": currently unreadable: "+unreadable.Error)
			require.Contains(t, text, "keep these items")
			require.NotContains(t, text, "delete")
		}
	}
	require.Contains(t, render(gone), "key a: missing\n")
	require.Contains(t, render(gone), "delete or overwrite")
}
