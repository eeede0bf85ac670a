package cluster

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// What a failed put left is damaged, with its header or without: that calls for no repair.
// What is referred to, or may have been acknowledged, is reported as lost.
func TestDamagedRemnantsAreNotLosses(t *testing.T) { inVirtualTime(t, testDamagedRemnantsAreNotLosses) }

func testDamagedRemnantsAreNotLosses(t *testing.T) {
	c := startScrubbed(t, 0)
	damaging, damaged := context.WithCancel(t.Context())
	c.Net.SetFaults(func(_, _ placement.NodeID, m fabric.Method) fabric.Fault {
		if m == rpc.DataDescribe.Number {
			<-damaging.Done() // no repair sees half of the damage
		}
		return fabric.Fault{}
	})
	marked := func(blob store.BlobID, marks, absent int) store.BlobID {
		for slot := range marks + absent {
			if id := c.forget(blob, slot); slot < marks {
				_, d := diskOf(c.Cluster, c.holder(blob, slot))
				require.NoError(t, d.MarkMissing(id))
			}
		}
		return blob
	}
	blob := func() store.BlobID { return c.blob("never", 1<<20).Blob }
	headless, partial := marked(blob(), 3, 3), marked(blob(), 1, 3)
	enough, referred := marked(blob(), 4, 2), marked(c.object("k", 1<<20), 1, 3)
	damaged()
	lost := func(blob store.BlobID) bool {
		left := c.Node(c.holder(blob, 0)).Filler().Unmended(c.group(blob).Holders[0])
		return strings.Contains(strings.Join(left.GetLostBlobs(), " "), blob.String())
	}
	c.await(func() bool {
		for _, name := range c.Names() {
			c.Node(name).Filler().Mend()
		}
		return c.slots(headless) == 0 && c.slots(partial) == 0b110000 && lost(enough) && lost(referred)
	})
}

// Disks that missed a deletion find their shards of that blob damaged. The tombstones of the
// other disks show that there is nothing to repair, however many disks have a mark.
func TestDamageToDeletedBlobsNeedsNoRepair(t *testing.T) {
	inVirtualTime(t, testDamageToDeletedBlobsNeedsNoRepair)
}

func testDamageToDeletedBlobsNeedsNoRepair(t *testing.T) {
	c := startScrubbed(t, 0)
	var blobs []store.BlobID
	for _, marks := range []int{1, 4} {
		blob := c.blob("never", 1<<20).Blob
		for slot := 5; slot >= 0; slot-- {
			_, d := diskOf(c.Cluster, c.holder(blob, slot))
			if slot >= marks {
				require.NoError(t, d.Delete(t.Context(), []store.BlobID{blob}))
			} else {
				c.forget(blob, slot)
			}
		}
		for slot := range marks {
			_, d := diskOf(c.Cluster, c.holder(blob, slot))
			require.NoError(t, d.MarkMissing(c.forget(blob, slot)))
		}
		blobs = append(blobs, blob)
	}
	c.await(func() bool {
		for _, name := range c.Names() {
			c.Node(name).Filler().Mend()
		}
		return c.slots(blobs[0])|c.slots(blobs[1]) == 0
	})
}

// All that is left of a blob is a mark on a disk that has another slot by now. It tells no owner,
// and must not keep a slot of its placement group from being filled.
func TestMarkOfAStrayStopsNoFill(t *testing.T) { inVirtualTime(t, testMarkOfAStrayStopsNoFill) }

func testMarkOfAStrayStopsNoFill(t *testing.T) {
	c := startWithBucket(t, testcluster.Options{Machines: objects, DownOut: 2 * time.Second})
	blob := c.blob("never", 1<<20).Blob
	for slot := range 6 {
		c.forget(blob, slot)
	}
	_, d := diskOf(c.Cluster, c.holder(blob, 0))
	require.NoError(t, d.MarkMissing(c.forget(blob, 1)))
	replaced := c.holder(blob, 2)
	c.Kill(replaced)
	c.WipeDisk(replaced)
	c.Restart(replaced)
	c.WaitReady()
	c.await(func() bool { return lostSlots(c.Cluster) == 0 && moving(c.Cluster) == 0 })
}

// A comparison does not blame a disk for a shard that is on its way.
func TestOwedShardsAreNotFindings(t *testing.T) { inVirtualTime(t, testOwedShardsAreNotFindings) }

func testOwedShardsAreNotFindings(t *testing.T) {
	c := startScrubbed(t, 0)
	c.Net.SetFaults(func(_, _ placement.NodeID, m fabric.Method) fabric.Fault {
		return fabric.Fault{DropRequest: m == rpc.FillRepair.Number}
	})
	p := c.blob("k", 1<<20)
	c.forget(p.Blob, 1)
	p.Missing = 1 << 1
	_, err := machine.NewClient(c.st).Put(t.Context(), c.ns, "k", &machine.Put{Body: machine.Body{Placed: []store.Placed{p}}, Size: 1 << 20})
	require.NoError(t, err)
	lost := c.forget(p.Blob, 2)
	found := c.check()
	require.Len(t, found, 1)
	require.Equal(t, lost.String(), found[0].Shard)
}
