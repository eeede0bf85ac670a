package root

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestReencodingLeavesClientsTheHeadroom(t *testing.T) {
	topo, err := placement.NewTopology([]placement.Node{{ID: 1, Zone: "a"}}, []placement.Disk{{ID: 1, Node: 1, Capacity: 1000}})
	require.NoError(t, err)
	for free, want := range map[uint64]int{50: 1, 150: 1, 310: 5} {
		live := &Live{}
		live.Set(&pb.HeartbeatReply{Disks: []*pb.DiskBeat{{Disk: 1, Free: free}}}, time.Now())
		space, groups := newTargetSpace(topo, live, &pb.Reencoding{Groups: 10, Bytes: 100}), 0
		for disks := []placement.DiskID{1}; space.fits(disks); groups++ {
			space.promise(disks)
		}
		require.Equal(t, want, groups, "with %d bytes free", free)
	}
}
