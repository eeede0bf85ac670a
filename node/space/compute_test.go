package space

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const mib = 1 << 20

// cluster returns nodes with one disk of 1000 MiB each, in a zone each, with a 2+1 code
// on the given groups, and one metadata group on the first three nodes.
func cluster(t *testing.T, room []uint64, groups ...[]placement.DiskID) Cluster {
	var nodes []placement.Node
	var disks []placement.Disk
	c := Cluster{
		Policies: []placement.Policy{{ID: 1, K: 2, M: 1, Class: store.ClassStandard, State: placement.StateOpen}},
		Groups:   []*pb.GroupRow{{Id: 1, Members: []*pb.GroupMember{{Node: 1}, {Node: 2}, {Node: 3}}}},
		Reports:  map[placement.NodeID]*Report{},
		Beat:     func(placement.DiskID) *pb.DiskBeat { return nil },
	}
	for i, r := range room {
		n, d := placement.NodeID(i+1), placement.DiskID(i+1)
		nodes = append(nodes, placement.Node{ID: n, Zone: string(rune('a' + i))})
		disks = append(disks, placement.Disk{ID: d, Node: n, Capacity: 1000 * mib, Admin: placement.DiskIn})
		c.Reports[n] = &Report{Disks: []Disk{{ID: d, Space: disk.Space{Room: r * mib}}}}
	}
	for i, holders := range groups {
		c.PGs = append(c.PGs, &placement.PG{ID: placement.PGID(i + 1), Policy: 1, State: placement.StateOpen, Class: placement.PGNormal, Holders: holders})
	}
	var err error
	c.Topology, err = placement.NewTopology(nodes, disks)
	require.NoError(t, err)
	return c
}

func requireWritable(t *testing.T, wantMiB float64, c Cluster) {
	t.Helper()
	f := Compute(c)
	require.True(t, f.Known)
	require.InDelta(t, wantMiB*mib, f.Writable, 16)
}

var first = []placement.DiskID{1, 2, 3}

func TestTheFullestHolderBoundsAGroup(t *testing.T) {
	requireWritable(t, 200, cluster(t, []uint64{100, 100, 100}, first))
	requireWritable(t, 20, cluster(t, []uint64{10, 900, 900}, first))
	requireWritable(t, 0, cluster(t, []uint64{0, 900, 900}, first))
}

func TestGroupsWithoutTheFullDiskGoOn(t *testing.T) {
	// Disks 2 and 3 are in both groups: together these take 100 MiB a slot.
	requireWritable(t, 200, cluster(t, []uint64{10, 100, 100, 900}, first, []placement.DiskID{2, 3, 4}))
	requireWritable(t, 60, cluster(t, []uint64{10, 100, 100, 20}, first, []placement.DiskID{2, 3, 4}))
}

func TestDisksOnOneFilesystemShareItsRoom(t *testing.T) {
	c := cluster(t, []uint64{90, 90, 90}, first)
	for _, r := range c.Reports {
		r.Disks[0].Filesystem, r.Disks[0].FilesystemRoom = 7, 90*mib
	}
	requireWritable(t, 60, c)
}

func TestNothingIsWritableWithoutAMetadataMajority(t *testing.T) {
	c := cluster(t, []uint64{100, 100, 100}, first)
	c.Reports[1].MetaFull = true
	requireWritable(t, 200, c)
	c.Reports[2].MetaFull = true
	requireWritable(t, 0, c)
}

func TestAnOutageIsNoLackOfSpace(t *testing.T) {
	c := cluster(t, []uint64{100, 100, 100}, first)
	delete(c.Reports, 1)
	requireWritable(t, 200, c)

	c.Reports[1] = &Report{} // it answers, and its disk has failed
	require.False(t, Compute(c).Known)
}

// Dead blobs may be what fills the metadata's filesystem, so writers wait while they are freed.
func TestReclaimingCountsWithFullMetadata(t *testing.T) {
	c := cluster(t, []uint64{0, 0, 0}, first)
	c.Reports[1].MetaFull, c.Reports[2].MetaFull, c.Reports[1].Queued = true, true, 50*mib
	require.Zero(t, Compute(c).Reclaimable, "with room on the data disks they wait for their grace period")
	c.Reports[1].Disks[0].Short = true
	require.EqualValues(t, 50*mib, Compute(c).Reclaimable)
}

// A shard that misses a full disk could never be backfilled, so writers do not go on without it.
func TestOneFullDiskEndsItsGroups(t *testing.T) {
	all := []placement.DiskID{1, 2, 3, 4}
	c := cluster(t, []uint64{10, 900, 900, 900, 900}, all, []placement.DiskID{2, 3, 4, 5})
	c.Policies[0].M = 2
	c.PGs[1].Class = placement.PGFallback
	requireWritable(t, 20, c)

	c.Reports[1] = &Report{} // the disk has failed: writers go on without it
	requireWritable(t, 1800, c)

	c.Beat = func(placement.DiskID) *pb.DiskBeat { return &pb.DiskBeat{Health: uint32(data.Full)} } // it is suspended
	requireWritable(t, 0, c)
}

func TestTheReserveIsMeasured(t *testing.T) {
	c := cluster(t, []uint64{0, 0, 0}, first)
	for _, r := range c.Reports {
		r.Disks[0].Space = disk.EstimateSpace(1000*mib, 40*mib)
	}
	requireWritable(t, 0, c)
	require.InDelta(t, 2*10*mib, Compute(c).WithReserve, 16)
	require.InDelta(t, 2*(20*mib+min(disk.MaxShard, 10*mib)), Compute(c).Reserve, 16)
}
