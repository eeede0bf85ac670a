package root

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestMissingDiskIsNotRetiredWhileItsPathWaits(t *testing.T) {
	c := startPlanned(t, 6)
	c.closed = []uint32{1}
	setPath := func(uuid []byte) {
		cmd := register("n1", "z1", 1, 2)
		cmd.GetRegister().Node.Paths = []*pb.DiskPath{{Path: "/disk", Expected: true, Uuid: uuid}}
		c.must(cmd, nil)
	}
	// No placement group names the disk.
	next := func() placement.AdminState {
		state, _ := c.p.nextState(c.view.Disk(1), nil, c.p.autoOut(nil))
		return state
	}
	setPath(c.view.Disk(1).Uuid)
	c.pass(12)
	require.Equal(t, []uint32{1}, c.disks(placement.DiskOut))
	require.Equal(t, placement.DiskOut, next())

	setPath([]byte("its replacement"))
	require.Equal(t, placement.DiskRetired, next())
}
