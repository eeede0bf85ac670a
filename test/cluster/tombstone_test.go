package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fill"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

const allSixSlots = 1<<6 - 1

// deleteAt leaves at the holders of some slots what a discarded deletion leaves: a tombstone and no shard.
func (c *scrubbed) deleteAt(blob store.BlobID, slots ...int) {
	for _, slot := range slots {
		_, d := diskOf(c.Cluster, c.holder(blob, slot))
		require.NoError(c.t, d.Delete(c.t.Context(), []store.BlobID{blob}))
	}
}

// awaitScan lets days pass until the orphan scan has deleted a blob that it writes into the placement group of another.
func (c *scrubbed) awaitScan(at string, beside store.BlobID) {
	id, d := diskOf(c.Cluster, at)
	pg, body := c.Node(at).Root().View().PG(placement.PGID(beside.PG())), []byte("orphan")
	orphan := disk.ShardID{
		Blob:  store.MakeBlobID(beside.PG(), beside.Created(), 999, 1),
		Index: pg.Encoding.Index(slices.Index(pg.Holders, id)),
	}
	sh := disk.Shard{ShardID: orphan, K: 1, M: 2, BlobLen: uint32(len(body)), Owner: store.Owner{NS: c.ns, Key: []byte("never")}}
	require.NoError(c.t, d.Write(c.t.Context(), sh, pg.Gen, [][]byte{body}, disk.CRC(body)))
	require.Eventually(c.t, func() bool {
		c.Advance(25 * time.Hour)
		return stateAt(c.t, d, orphan) == disk.Deleted
	}, patience, time.Second)
}

func stateAt(t *testing.T, d *disk.Disk, id disk.ShardID) disk.State {
	states, err := d.Has(t.Context(), []disk.ShardID{id})
	require.NoError(t, err)
	return states[0]
}

// a1 and b1 delete an object and are lost. The recovery brings the object back, with one copy on
// c1. Then a1's disk returns with its tombstone.
func TestReopenedDiskDoesNotRepeatALostDeletion(t *testing.T) {
	inVirtualTime(t, testReopenedDiskDoesNotRepeatALostDeletion)
}

func testReopenedDiskDoesNotRepeatALostDeletion(t *testing.T) {
	l := startLossDrill(t, testcluster.Options{DownOut: time.Hour, Configure: func(cfg *config.Config) {
		cfg.FormatEmptyDisks, cfg.MetaGroups = false, 1
		cfg.Disks = []config.Disk{{Path: cfg.Dir + "-disk", Bytes: 1 << 30, Class: "ssd"}}
	}})
	c, ctx := &scrubbed{l.Cluster, t, l.Node("a1").Store(), l.bucket("a1", bucket)}, t.Context()
	blob := c.object("k", 300<<10)
	want := c.read("k")
	id, d := diskOf(c.Cluster, "a1")
	shard := disk.ShardID{Blob: blob, Index: uint8(slices.Index(c.group(blob).Holders, id))}
	l.fallBehind()
	_, err := machine.NewClient(c.st).Delete(ctx, c.ns, "k", machine.Removal{})
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		c.Advance(8 * time.Hour)
		return stateAt(t, d, shard) == disk.Deleted
	}, patience, time.Second)
	l.loseMajority()
	l.recoverAt("c1")
	c.st = c.Node("c1").Store()
	require.NoError(t, c.Node("c1").Root().AcceptRestore(ctx))

	require.NoError(t, os.Rename(c.Config("a1").Dir, filepath.Join(t.TempDir(), "kept")))
	c.Invite("a1", "c1")
	c.Restart("a1")
	<-c.Node("a1").Ready()
	_, err = c.Node("c1").ReopenDisk(ctx, c.Node("a1").ID(), c.DiskPath("a1"))
	require.NoError(t, err)
	c.awaitScan("c1", blob)
	require.True(t, want == c.read("k"), "the object is lost")
	_, d = diskOf(c.Cluster, "a1")
	c.await(func() bool { return stateAt(t, d, shard) == disk.Present })
}

func TestScanAndComparisonOverruleTombstones(t *testing.T) {
	inVirtualTime(t, testScanAndComparisonOverruleTombstones)
}

func testScanAndComparisonOverruleTombstones(t *testing.T) {
	c := startScrubbed(t, 0)
	live, unreferenced := c.object("k", 1<<20), c.blob("never", 1<<20).Blob
	want := c.read("k")
	c.deleteAt(live, 0, 2, 4)
	c.deleteAt(unreferenced, 0)
	c.check()
	require.EqualValues(t, allSixSlots, c.slots(live))
	require.EqualValues(t, allSixSlots&^1, c.slots(unreferenced))

	c.deleteAt(live, 1, 3, 5)
	c.awaitScan(c.holder(live, 0), live)
	require.True(t, want == c.read("k"), "the object is lost")
}

// Another holder has a tombstone, and so has the disk that takes a slot over.
func TestFillOverrulesTombstones(t *testing.T) { inVirtualTime(t, testFillOverrulesTombstones) }

func testFillOverrulesTombstones(t *testing.T) {
	c := startScrubbed(t, 0)
	blob := c.object("k", 10_000)
	pg := c.group(blob)
	spare := slices.IndexFunc(c.Names(), func(name string) bool {
		id, _ := diskOf(c.Cluster, name)
		return !pg.Has(id)
	})
	to, d := diskOf(c.Cluster, c.Names()[spare])
	from, _ := diskOf(c.Cluster, c.Names()[spare^1]) // in the same zone
	slot := slices.Index(pg.Holders, from)
	require.NoError(t, d.Delete(t.Context(), []store.BlobID{blob}))
	c.deleteAt(blob, (slot+1)%len(pg.Holders))

	next, err := pg.Begin(placement.Move{PG: pg.ID, Slot: slot, From: from, To: to})
	require.NoError(t, err)
	require.NoError(t, c.Node("a1").Root().SetPG(t.Context(), &next))
	c.await(func() bool { return c.group(blob).Gen > next.Gen })
	require.Equal(t, disk.Present, stateAt(t, d, disk.ShardID{Blob: blob, Index: pg.Encoding.Index(slot)}))
}

// Zone c is down. A tombstone neither ends a debt nor makes a check report an object as gone.
func TestTombstoneAmongSilentDisksProvesNothing(t *testing.T) {
	inVirtualTime(t, testTombstoneAmongSilentDisksProvesNothing)
}

func testTombstoneAmongSilentDisksProvesNothing(t *testing.T) {
	c := startScrubbed(t, 0)
	slotOf := func(blob store.BlobID, name string) int {
		id, _ := diskOf(c.Cluster, name)
		return slices.Index(c.group(blob).Holders, id)
	}
	pay := func(blob store.BlobID, name string) bool {
		owed := []disk.ShardID{{Blob: blob, Index: uint8(slotOf(blob, name))}}
		done, _, err := fill.Ask(t.Context(), c.Node("a1").Fabric(), c.Node(name).ID(), owed, true)
		require.NoError(t, err)
		return done[0]
	}
	described, headless := c.object("described", 1<<20), c.object("headless", 1<<20)
	c.deleteAt(described, slotOf(described, "a1"))
	c.await(func() bool { return pay(described, "a1") })
	require.EqualValues(t, allSixSlots, c.slots(described))

	for _, blob := range []store.BlobID{described, headless} {
		c.deleteAt(blob, slotOf(blob, "a1"), slotOf(blob, "b1"))
		c.forget(blob, slotOf(blob, "a2"))
	}
	c.forget(headless, slotOf(headless, "b2"))
	c.Node("c1").Resign()
	c.Stop("c1")
	c.Node("c2").Resign()
	c.Stop("c2")
	require.False(t, pay(described, "a2"))
	require.False(t, pay(headless, "a2"))
	require.False(t, pay(headless, "a1"))

	var dangling []backup.Dangling
	c.await(func() bool {
		dangling = nil
		return c.Node("a1").Backups().Check(t.Context(), func(found backup.Checked) error {
			dangling = append(dangling, found.Dangling...)
			return nil
		}) == nil
	})
	require.NotEmpty(t, dangling) // the check reads one byte, which b2 may have of the described blob
	for _, d := range dangling {
		require.False(t, d.Gone, d.What)
	}
}

// Both strays' holders have a tombstone. The object cannot be read without its stray.
func TestStrayOutlivesItsHoldersTombstone(t *testing.T) {
	inVirtualTime(t, testStrayOutlivesItsHoldersTombstone)
}

func testStrayOutlivesItsHoldersTombstone(t *testing.T) {
	c := startScrubbed(t, 0)
	live, unreferenced := c.object("k", 1<<20), c.blob("never", 1<<20).Blob
	want := c.read("k")
	for _, blob := range []store.BlobID{live, unreferenced} {
		id := disk.ShardID{Blob: blob, Index: c.group(blob).Encoding.Index(0)}
		_, from := diskOf(c.Cluster, c.holder(blob, 0))
		_, to := diskOf(c.Cluster, c.holder(blob, 1))
		sh, _, err := from.Describe(id)
		require.NoError(t, err)
		body, crc, err := from.Read(t.Context(), id, 0, -1)
		require.NoError(t, err)
		require.NoError(t, to.Write(t.Context(), sh, c.group(blob).Gen, [][]byte{body}, crc))
		c.deleteAt(blob, 0, 3, 4, 5)
	}
	awaitStrays(t, c.Cluster, 11*time.Minute, 0)
	require.True(t, want == c.read("k"), "the object is lost")
	require.EqualValues(t, 0b110, c.slots(unreferenced))
}

func TestReencodingOverrulesTombstones(t *testing.T) {
	inVirtualTime(t, testReencodingOverrulesTombstones)
}

func testReencodingOverrulesTombstones(t *testing.T) {
	c := startScrubbed(t, 0)
	blob := c.object("k", 1<<20)
	want := c.read("k")
	c.deleteAt(blob, 0, 2, 4)
	c.await(reencodeGroup(t, c.Node("a1"), c.group(blob)))
	require.EqualValues(t, allSixSlots, c.slots(blob))
	require.True(t, want == c.read("k"), "the object is lost")
}

// The disk has fences and a cursor of a map that was discarded, and one fence of the present map.
func TestReopenedDiskForgetsDiscardedFences(t *testing.T) {
	inVirtualTime(t, testReopenedDiskForgetsDiscardedFences)
}

func testReopenedDiskForgetsDiscardedFences(t *testing.T) {
	c, ctx := startWithBucket(t, testcluster.Options{Zones: 1, Nodes: 1, Machines: objects}), t.Context()
	blob := c.object("k", 1<<20)
	pg := c.group(blob)
	const unknown, newer = 9998, 9999
	_, d := diskOf(c.Cluster, "a1")
	fence := func(pg, gen uint32) uint32 {
		holds, err := d.Fence(ctx, pg, gen)
		require.NoError(t, err)
		return holds
	}
	for _, id := range []uint32{blob.PG(), unknown, newer} {
		fence(id, pg.Gen+5)
	}
	require.NoError(t, d.SetFillCursor(pg.Gen, blob))
	restart(c.Cluster, "a1", func() {})
	_, d = diskOf(c.Cluster, "a1")
	fence(newer, 2)

	_, err := reopenDisk(t, c.Cluster, "a1", c.DiskPath("a1"))
	require.NoError(t, err)
	for range 2 {
		require.Equal(t, pg.Gen, fence(blob.PG(), 0))
		require.Zero(t, fence(unknown, 0))
		require.EqualValues(t, 2, fence(newer, 0))
		cursor, err := d.FillCursor(blob.PG(), pg.Gen)
		require.NoError(t, err)
		require.Zero(t, cursor)
		restart(c.Cluster, "a1", func() {})
		_, d = diskOf(c.Cluster, "a1")
	}
}
