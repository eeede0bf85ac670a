package space

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
)

func TestAClosedDiskOfAnOlderNodeIsNotFull(t *testing.T) {
	f := fabric.NewNetwork().Join(1)
	defer f.Close()
	closed, full := Disk{ID: 1}, Disk{ID: 2, Space: disk.Space{Short: true}}
	Serve(f, func() *Report { return &Report{Disks: []Disk{closed, full}} }, nil)
	require.Equal(t, []Disk{full}, Ask(t.Context(), f, []placement.NodeID{1})[1].Disks)
}
