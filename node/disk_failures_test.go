package node

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDiskThatRefusedItsMarkStaysFailed(t *testing.T) {
	c := startOnDrives(t, 1, "a1")
	path := c.cfgs[0].Disks[0].Path
	superblock := filepath.Join(path, "superblock")
	unmarked, err := os.ReadFile(superblock)
	require.NoError(t, err)
	require.Error(t, c.nodes[0].Data().Disks()[0].Fail(syscall.EIO))
	c.stops[0]()
	require.NoError(t, os.WriteFile(superblock, unmarked, 0o600))

	c.start(0)
	n := c.nodes[0]
	await(t, n.Ready())
	require.Empty(t, n.Data().Disks())
	_, err = n.ReopenDisk(t.Context(), n.ID(), path)
	require.NoError(t, err)
	require.True(t, n.Data().Disks()[0].WasMarked())

	c.stops[0]()
	c.start(0)
	await(t, c.nodes[0].Ready())
	require.Len(t, c.nodes[0].Data().Disks(), 1)
}
