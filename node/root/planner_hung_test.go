package root

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestHungDisksAreMarkedOutLikeThoseOfANodeThatIsDown(t *testing.T) {
	c := startPlanned(t, 9)
	before := c.view.PlacementEpoch()
	c.report = func(beat *pb.DiskBeat) { beat.Hung = slices.Contains([]uint32{3, 4, 5, 9, 10}, beat.Disk) }
	c.pass(9)
	require.Equal(t, before, c.view.PlacementEpoch(), "not before the delay")
	c.pass(3)
	require.Equal(t, []uint32{3, 4, 9}, c.disks(placement.DiskOut), "3 of 18, and of one zone")
	require.NotEmpty(t, c.moving())
	for _, pg := range c.moving() {
		for slot, d := range pg.Holders {
			require.False(t, pg.PrevOf(slot) != 0 && c.live.Disk(d).GetHung(), "a shard moves to a hung disk")
		}
	}
	c.report = nil
	c.pass(1)
	require.Len(t, c.disks(placement.DiskIn), 18)
}

func TestShortageOfDescriptorsMarksNoOpenDiskOut(t *testing.T) {
	c := startPlanned(t, 6)
	c.report = func(beat *pb.DiskBeat) {
		if beat.Disk == 1 {
			beat.Health, beat.Starved = uint32(data.Full), true
		}
	}
	c.pass(15)
	require.Empty(t, c.disks(placement.DiskOut))
}

type starvedFabric struct {
	fabric.Fabric
	starved bool
}

func (f *starvedFabric) Starved() bool { return f.starved }

func TestLeaderThatCannotAcceptConnectionsMarksNobodyOut(t *testing.T) {
	c := startPlanned(t, 6)
	network := &starvedFabric{starved: true}
	c.p.fabric = network
	c.down = []uint32{2}
	c.pass(15)
	require.Empty(t, c.disks(placement.DiskOut))

	network.starved = false
	c.pass(9)
	require.Empty(t, c.disks(placement.DiskOut), "the delay begins anew")
	c.pass(3)
	require.NotEmpty(t, c.disks(placement.DiskOut))
}

// Disks that are unplugged are marked out without limits. Those that a shortage or a permission
// keeps closed are not.
func TestDisksThatTheHostKeepsClosedAreMarkedOutWithinTheLimits(t *testing.T) {
	c := startPlanned(t, 6)
	c.closed = []uint32{1, 2, 3, 4}
	for node := uint32(1); node <= 2; node++ {
		c.srv.beats.take(&pb.HeartbeatRequest{Node: node, BlockedDisks: []uint32{2*node - 1, 2 * node}}, "", c.srv.Raft().Stats().Term, time.Now())
	}
	c.pass(12)
	require.Equal(t, []uint32{1, 2}, c.disks(placement.DiskOut))

	c.srv.beats.take(&pb.HeartbeatRequest{Node: 2}, "", c.srv.Raft().Stats().Term, time.Now())
	c.pass(1)
	require.Equal(t, []uint32{1, 2, 3, 4}, c.disks(placement.DiskOut))
}

func TestReadOnlyDisksAreMarkedOutWithoutLimits(t *testing.T) {
	c := startPlanned(t, 9)
	readOnly := []uint32{3, 4, 5, 9, 10}
	c.report = func(beat *pb.DiskBeat) {
		if slices.Contains(readOnly, beat.Disk) {
			beat.Hung, beat.Why = true, ReadOnlyReason
		}
	}
	c.pass(12)
	require.Equal(t, readOnly, c.disks(placement.DiskOut))
	c.report = nil
	c.pass(1)
	require.Len(t, c.disks(placement.DiskIn), 18)
}
