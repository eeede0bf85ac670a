package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func (c *scrubbed) slots(blob store.BlobID) uint16 {
	all, _ := shards(c.t, c.Cluster)
	return all[blob]
}

// A zone misses a deletion. Orphans are collected while its disks cannot be listed, and
// what is referred to stays. The zone comes back with shards enough to restore the
// deleted blob: it goes there too, and nobody takes it for missing.
func TestZoneMissesADeletionAndACollection(t *testing.T) {
	inVirtualTime(t, testZoneMissesADeletionAndACollection)
}

func testZoneMissesADeletionAndACollection(t *testing.T) {
	c := startScrubbed(t, 0)
	kept, deleted, orphan := c.object("kept", 10_000), c.object("deleted", 10_000), c.blob("never", 10_000).Blob
	want := c.read("kept")
	c.Kill("c1")
	c.Kill("c2")
	c.await(func() bool {
		_, err := machine.NewClient(c.st).Delete(c.t.Context(), c.ns, "deleted", machine.Removal{})
		return err == nil
	})
	c.Advance(25 * time.Hour)
	c.await(func() bool {
		c.Advance(10 * time.Minute) // for a pass that follows the elections
		return c.slots(deleted)|c.slots(orphan) == 0
	})

	c.Restart("c1")
	c.Restart("c2")
	c.WaitReady()
	require.Empty(t, c.check())
	c.await(func() bool { return c.slots(deleted) == 0 })
	require.EqualValues(t, 0b111, c.slots(kept))
	require.Equal(t, want, c.read("kept"))
}

// All nodes die right after they have handed out numbers, and none is handed out again.
func TestNumbersOutliveAllNodes(t *testing.T) { inVirtualTime(t, testNumbersOutliveAllNodes) }

func testNumbersOutliveAllNodes(t *testing.T) {
	c := startScrubbed(t, 0)
	writers := func() (all []uint32) {
		for _, name := range c.Names() {
			c.st = c.Node(name).Store()
			all = append(all, c.blob("k", 1).Blob.Writer())
		}
		return all
	}
	before := writers()
	for _, do := range []func(string){c.Kill, c.Restart} {
		for _, name := range c.Names() {
			do(name)
		}
	}
	c.WaitReady()
	require.Less(t, slices.Max(before), slices.Min(writers()))
}
