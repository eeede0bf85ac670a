package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// diskOf returns the disk of a running node.
func diskOf(c *testcluster.Cluster, name string) (placement.DiskID, *disk.Disk) {
	disks := c.Node(name).Data().ByID()
	id := slices.Collect(maps.Keys(disks))[0]
	return id, disks[id]
}

// stateOf returns what the map says of a disk, and how many groups name it. Those that
// need every disk there is have no other to go to, and are left out.
func stateOf(c *testcluster.Cluster, id placement.DiskID) (state placement.AdminState, groups int) {
	view := c.Node("a1").Root().View()
	for _, pg := range view.PGs() {
		if pg.Has(id) && len(pg.Holders) < len(view.Disks()) {
			groups++
		}
	}
	return placement.AdminState(view.Disk(id).Admin), groups
}

// putBlobs stores blobs through a node.
func putBlobs(t *testing.T, c *testcluster.Cluster, name string, n int) (blobs []store.BlobID) {
	t.Helper()
	for i := range n {
		p, err := c.Node(name).Store().Put(context.Background(), store.Owner{NS: 1, Key: fmt.Append(nil, i)}, store.ClassStandard, []byte("some data"))
		require.NoError(t, err)
		blobs = append(blobs, p.Blob)
	}
	return blobs
}

// A disk says that it has failed, and its node runs on. What it had is rebuilt
// elsewhere.
func TestFailedDiskIsGivenUp(t *testing.T) { inVirtualTime(t, testFailedDiskIsGivenUp) }

func testFailedDiskIsGivenUp(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Machines: objects, DownOut: time.Second})
	blobs := putBlobs(t, c, "a1", 50)
	id, d := diskOf(c, "b1")
	_, groups := stateOf(c, id)
	require.NotZero(t, groups)
	require.Error(t, d.Fail(errors.New("fsync: input/output error")))
	require.Eventually(t, func() bool {
		state, groups := stateOf(c, id)
		return state == placement.DiskOut && groups == 0
	}, patience, 50*time.Millisecond)
	slots, _ := shards(t, c)
	for _, b := range blobs {
		require.Equal(t, uint16(0b111), slots[b])
	}
}

// The node of a draining disk dies: the disk is given up like any other. When it comes
// back, it drains.
func TestDrainingDiskIsGivenUp(t *testing.T) { inVirtualTime(t, testDrainingDiskIsGivenUp) }

func testDrainingDiskIsGivenUp(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Machines: objects, DownOut: time.Second})
	id, _ := diskOf(c, "b1")
	require.NoError(t, c.Node("a1").Root().Propose(context.Background(), &pb.RootCommand{Cmd: &pb.RootCommand_SetDisk{
		SetDisk: &pb.SetDisk{Disk: uint32(id), Admin: uint32(placement.DiskDraining), Reason: "it is old"}}}, nil))
	c.Kill("b1")
	require.Eventually(t, func() bool {
		state, groups := stateOf(c, id)
		return state == placement.DiskOut && groups == 0
	}, patience, 50*time.Millisecond)
	c.Restart("b1")
	require.Eventually(t, func() bool {
		state, _ := stateOf(c, id)
		return state == placement.DiskDraining
	}, patience, 50*time.Millisecond)
}

// A disk is full, and another zone was away. What was written meanwhile comes home all
// the same, to other disks.
func TestFullDiskHoldsNothingUp(t *testing.T) { inVirtualTime(t, testFullDiskHoldsNothingUp) }

func testFullDiskHoldsNothingUp(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Machines: objects})
	_, d := diskOf(c, "c2")
	d.Took(1 << 30) // as by a journal that has grown
	c.Kill("b1")
	c.Kill("b2")
	require.Eventually(t, func() bool {
		putBlobs(t, c, "a1", 10)
		return fallbackShards(t, c) > 0
	}, patience, 50*time.Millisecond)
	c.Restart("b1")
	c.Restart("b2")
	c.WaitReady()
	require.Eventually(t, func() bool { return isHome(c) && fallbackShards(t, c) == 0 }, patience, 100*time.Millisecond)
}

// A whole zone is full. Writes are refused until it has room, because a blob in a fallback group
// would survive less and could not be moved back.
func TestFullZoneAddsNoGroups(t *testing.T) { inVirtualTime(t, testFullZoneAddsNoGroups) }

func testFullZoneAddsNoGroups(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Machines: objects})
	groups := len(c.Node("a1").Root().View().PGs())
	room := func(n int64) {
		for _, name := range []string{"c1", "c2"} {
			_, d := diskOf(c, name)
			d.Took(n)
		}
	}
	room(1 << 30)
	put := func() error {
		_, err := c.Node("a1").Store().Put(t.Context(), store.Owner{NS: 1, Key: []byte("k")}, store.ClassStandard, []byte("some data"))
		return err
	}
	require.Eventually(t, func() bool { return store.Is(put(), store.KindNoSpace) }, patience, 100*time.Millisecond)
	require.Error(t, put())
	require.Equal(t, groups, len(c.Node("a1").Root().View().PGs()))
	require.Zero(t, fallbackShards(t, c))
	room(-1 << 30)
	require.Eventually(t, func() bool { return put() == nil }, patience, 100*time.Millisecond)
	require.True(t, isHome(c))
}
