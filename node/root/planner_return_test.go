package root

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// A heartbeat from before the replacement still names the disk. It is back only once its node
// has registered it at a path.
func TestReplacedDiskIsNotBackByAnOldHeartbeat(t *testing.T) {
	c := startPlanned(t, 6)
	c.must(&pb.RootCommand{Cmd: &pb.RootCommand_SetDisk{SetDisk: &pb.SetDisk{Disk: 1, Admin: uint32(placement.DiskOut), Reason: replacedReason}}}, nil)
	c.pass(1)
	require.Equal(t, []uint32{1}, c.disks(placement.DiskOut))

	disk := c.view.Disk(1)
	old := c.view.Node(placement.NodeID(disk.Node))
	c.must(&pb.RootCommand{Cmd: &pb.RootCommand_Register{Register: &pb.RegisterNode{Node: &pb.NodeRow{
		Name: old.Name, Zone: old.Zone, Incarnation: old.Incarnation, Paths: []*pb.DiskPath{{Path: "/d", Expected: true, Uuid: disk.Uuid}},
	}}}}, nil)
	c.pass(1)
	require.Empty(t, c.disks(placement.DiskOut))
}
