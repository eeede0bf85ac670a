package node

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data/disk"
)

// A node answers calls for a while after it has closed its disks. A full disk in its space report
// would stop the cluster's writes, and a failed one in its last heartbeat would be rebuilt.
func TestClosedDisksLookNeitherFullNorFailed(t *testing.T) {
	c := startOnDrives(t, 2, "a1")
	c.stops[0]()
	n, err := openAloneOn(t, c.cfgs[0], disk.OSVolume)
	require.NoError(t, err)
	require.Len(t, n.spaceReport().Disks, 2)
	require.Len(t, n.heartbeat().Disks, 2)

	n.kill()
	require.Empty(t, n.spaceReport().Disks)
	require.Nil(t, n.heartbeat())
}
