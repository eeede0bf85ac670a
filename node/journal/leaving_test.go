package journal

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestLostDisksAreLeaving(t *testing.T) {
	c := newCell()
	c.add("a", 1, 1, 2, 3, 4, 5, 6)
	for id, state := range map[uint32]placement.AdminState{2: placement.DiskOut, 3: placement.DiskRetired} {
		c.rows[id].Value = root.EncodeRow(&pb.DiskRow{Id: id, Node: 1, Bytes: 1 << 40, Admin: uint32(state)})
	}
	c.disk[4].Health = uint32(data.Failed)
	c.disk[5].Journal = nil
	delete(c.disk, 6) // a missing heartbeat proves nothing
	c.publish(t)
	require.ElementsMatch(t, []uint32{2, 3, 4, 5}, NewClient(nil, c.view, c.live).Leaving())
}
