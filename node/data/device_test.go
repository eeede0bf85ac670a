package data

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/diskfs"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestPoolHasTheDataOfEachDatasetAndItsFreeSpaceOnce(t *testing.T) {
	dataset := func(device uint64, pool string) member {
		return member{location: diskfs.Location{Device: device, Pool: pool, PartOfPool: true}}
	}
	disks := []member{dataset(1, "tank"), dataset(2, "tank"), dataset(2, "tank"), dataset(3, "other"), {}}
	beats := []*pb.DiskBeat{{FsBytes: 110, FsFree: 100}, {FsBytes: 130, FsFree: 100}, {FsBytes: 130, FsFree: 100}, {FsBytes: 9, FsFree: 4}, {FsBytes: 7}}
	sizePools(disks, beats)
	for i, want := range []uint64{140, 140, 140, 9, 7} {
		require.Equal(t, want, beats[i].FsBytes, "disk %d", i)
	}
}
