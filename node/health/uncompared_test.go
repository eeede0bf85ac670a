package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestComparisonIsAwaitedOnlyWhereItIsLeftAndPossible(t *testing.T) {
	b := backlog{
		uncompared: map[placement.DiskID]*pb.DiskReport{1: {UncomparedPgs: []uint32{7}}},
		reporting:  map[placement.DiskID]bool{1: true, 3: true},
	}
	require.Zero(t, b.uncomparedIn(&placement.PG{ID: 6, Holders: []placement.DiskID{1, 2, 3}}))
	copies := &placement.PG{ID: 7, Holders: []placement.DiskID{1, 2}}
	require.Zero(t, b.uncomparedIn(copies))
	b.reporting[2] = true
	require.EqualValues(t, 1, b.uncomparedIn(copies))
}
