package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

// TestUsersTextIsPlain: what a user writes does not command the terminal of who reads it.
func TestUsersTextIsPlain(t *testing.T) {
	const text = "é \x1b]52;c;eA==\a\nsnap-1\tdb \u202e\u009b2J"
	rows := volumeRows(&client.Volume{Tags: map[string]string{"k": text}, Attachments: []client.VolumeAttachment{{Host: text, Device: text}}})
	require.Equal(t, [2]string{"tags", "k=é \ufffd]52;c;eA==\ufffd\ufffdsnap-1\ufffddb \ufffd\ufffd2J"}, rows[len(rows)-1])
	for _, row := range rows {
		require.NotContains(t, row[1], "\x1b")
	}
}
