package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestComparisonIsAwaitedOnlyWhereItIsLeft(t *testing.T) {
	b := backlog{
		uncompared: map[placement.DiskID]*pb.DiskReport{1: {UncomparedPgs: []uint32{7}}},
	}
	require.Zero(t, b.uncomparedIn(&placement.PG{ID: 6, Holders: []placement.DiskID{1, 2, 3}}))
	copies := &placement.PG{ID: 7, Holders: []placement.DiskID{1, 2}}
	require.EqualValues(t, 1, b.uncomparedIn(copies))
}
