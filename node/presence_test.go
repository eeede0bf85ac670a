package node

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/root"
)

func TestCanceledQuestionFreesNoDisk(t *testing.T) {
	c := startOnDrives(t, 1, "a1", "b1", "c1")
	n, owner := c.nodes[0], c.nodes[2]
	await(t, owner.Registered())
	uuid := owner.Data().Disks()[0].Identity().UUID
	require.NoError(t, n.root.Sync(t.Context()))
	row := n.diskByUUID(uuid[:])
	c.stops[2]()
	require.Eventually(t, func() bool {
		state, _ := n.root.Live().Node(owner.ID())
		return state == root.Down && n.checkDiskFree(t.Context(), row) == nil
	}, time.Minute, 100*time.Millisecond)

	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorContains(t, n.checkDiskFree(canceled, row), "not known to be down")
}
