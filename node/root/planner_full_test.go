package root

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

const gib = 1 << 30

// stores has some disks report so many GiB of shards, and nothing else, of their 1024.
func (c *planned) stores(used uint64, disks ...placement.DiskID) {
	c.report = func(b *pb.DiskBeat) {
		if !slices.Contains(disks, placement.DiskID(b.Disk)) {
			return
		}
		b.Used = used * gib
		b.Free = (1024 - used) * gib
		if used > 970 {
			b.Health = uint32(data.Full)
		}
	}
}

// finalize raises the cluster to version 4.
func (c *planned) finalize() {
	for _, old := range c.view.Nodes() {
		c.must(&pb.RootCommand{Cmd: &pb.RootCommand_Register{Register: &pb.RegisterNode{Node: &pb.NodeRow{
			Name: old.Name, Zone: old.Zone, Incarnation: old.Incarnation, MaxVersion: uint32(version.V4),
		}}}}, nil)
	}
	require.NoError(c.t, c.Finalize(c.t.Context(), version.V4))
}

// crowdedZone gives a group of three copies two in zone z1, and none in z0, whose disks are 5 and 6.
func (c *planned) crowdedZone() placement.PGID {
	pg := *c.view.PGs()[0]
	pg.Holders = []placement.DiskID{1, 3, 2}
	pg.Gen++
	require.NoError(c.t, c.SetPG(c.t.Context(), &pg))
	return pg.ID
}

func (c *planned) finish(id placement.PGID) {
	pg := c.view.PG(id)
	slot := slices.IndexFunc(pg.Prev, func(d placement.DiskID) bool { return d != 0 })
	next, err := pg.Done(slot, pg.Holders[slot])
	require.NoError(c.t, err)
	require.NoError(c.t, c.SetPG(c.t.Context(), &next))
}

func TestAMoveThatWasCalledOffWaitsForRoom(t *testing.T) {
	c := startPlanned(t, 3)
	id := c.crowdedZone()
	c.stores(800, 5, 6)
	c.pass(1)
	require.Equal(t, 1, c.view.PG(id).Moving())
	for range 2 { // each disk of the zone in turn
		c.stores(980, 5, 6)
		c.pass(2)
		require.Equal(t, []placement.DiskID{1, 3, 2}, c.view.PG(id).Holders)
		c.finish(id)
		c.stores(800, 5, 6) // the abandoned shards are dropped
		c.pass(2)
	}
	require.Zero(t, c.view.PG(id).Moving(), "the same move would fill them again")

	c.stores(500, 5, 6)
	c.pass(1)
	require.Equal(t, 1, c.view.PG(id).Moving())
}

func TestAMoveIsRedirectedIfItsSourceIsFullToo(t *testing.T) {
	c := startPlanned(t, 3)
	id := c.crowdedZone()
	c.pass(1)
	before := c.view.PG(id)
	slot := slices.IndexFunc(before.Prev, func(d placement.DiskID) bool { return d != 0 })
	source, target := before.Prev[slot], before.Holders[slot]
	c.stores(980, source, target)
	c.pass(2)
	require.Equal(t, []placement.DiskID{5 + 6 - target, source, target}, c.view.PG(id).DisksOf(slot))
}

func TestARepairLeavesAFullDisk(t *testing.T) {
	c := startPlanned(t, 6)
	c.finalize()
	c.down = []uint32{2}
	c.pass(12)
	pg := c.moving()[0]
	slot := slices.IndexFunc(pg.Prev, func(d placement.DiskID) bool { return d != 0 })
	c.stores(980, pg.Holders[slot])
	c.pass(1)
	require.Equal(t, []placement.DiskID{pg.Prev[slot], pg.Holders[slot]}, c.view.PG(pg.ID).SourcesOf(slot))
}

func TestADrainGoesAroundAFullDisk(t *testing.T) {
	c := startPlanned(t, 3)
	c.must(register("n1", "z1", 1, 1, 2, 7), nil)
	c.stores(980, 7) // it has no slots, so a plan prefers it
	c.must(&pb.RootCommand{Cmd: &pb.RootCommand_ApplyPlan{ApplyPlan: &pb.ApplyPlan{Plan: &pb.PlanRow{Number: 1, Disks: []uint32{1}}}}}, nil)
	c.carryOut()
	require.False(t, c.holds(1))
	require.False(t, c.holds(7))
}
