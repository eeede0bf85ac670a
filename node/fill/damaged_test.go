package fill

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
)

func TestDamageCountsWhileTheSlotNeedsTheDisk(t *testing.T) {
	pg := &placement.PG{Holders: []placement.DiskID{1, 2, 3}, Prev: []placement.DiskID{0, 4, 0}}
	require.False(t, stray(pg, 2, 1), "the holder")
	require.False(t, stray(pg, 4, 1), "it is handing over")
	require.False(t, stray(nil, 5, 1), "the map may be old")
	require.True(t, stray(pg, 5, 1), "it has left the group")
	require.True(t, stray(pg, 3, 1), "it has another slot by now")
}
