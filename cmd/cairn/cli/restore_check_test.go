package cli

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/backup"
)

func TestCheckIsWholeOnlyWithAllGroups(t *testing.T) {
	const (
		first = `{"groups_done": 1, "groups": 2, "dangling": [{"in": "bucket b", "what": "key k", "gone": true}]}`
		last  = `{"groups_done": 2, "groups": 2, "dangling": [{"in": "filesystem f", "what": "inode 7", "error": "no answer"}]}`
	)
	var sum atomic.Pointer[backup.Checked]
	receive := func(answer string) error {
		sum.Store(&backup.Checked{})
		return receiveCheck(strings.NewReader(answer), &sum)
	}
	require.ErrorContains(t, receive(first), "run it again")
	require.ErrorContains(t, receive(first+`{"error": {"error": "no quorum"}}`), "no quorum")
	require.NoError(t, receive(first+last))
	require.Contains(t, renderCheck(sum.Load()), "bucket b, key k: missing\nfilesystem f, inode 7: currently unreadable: no answer\n")
}
