package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	blocks "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fill"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// startWithJournaledBlob stores a blob that only a volume's journal names, until release is called.
func startWithJournaledBlob(t *testing.T) (c *scrubbed, blob store.BlobID, release func()) {
	c = startWithBucket(t, testcluster.Options{
		Machines: func() []store.Machine { return append(objects(), blocks.New()) },
		Configure: func(cfg *config.Config) {
			cfg.MetaGroups = 1
			cfg.Disks = []config.Disk{{Path: cfg.Dir + "-disk", Bytes: 1 << 30, Class: "ssd"}}
		},
	})
	ctx := t.Context()
	c.st = c.Node("c1").Store()
	id, rows := newVolume(t, c.st), blocks.NewClient(c.st)
	v, err := rows.Volume(ctx, id.Family, id.Branch)
	require.NoError(t, err)
	claimed, err := rows.Claim(ctx, id.Family, &blocks.Claim{Branch: id.Branch, Owner: "gone", Epoch: v.Volume.Epoch, Lease: 1000})
	require.NoError(t, err)
	c.ns = id.Family
	blob = c.blob(string(blocks.Key), 1<<20).Blob
	direct := &blocks.Direct{Branch: id.Branch, Epoch: claimed.Volume.Epoch, Since: blob.Created()}
	require.NoError(t, rows.Direct(ctx, id.Family, direct))
	return c, blob, func() {
		direct.Since += 3600
		require.NoError(t, rows.Direct(ctx, id.Family, direct))
	}
}

func TestBackfillWaitsForAJournaledBlobOnAbsentDisks(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) { testBackfillWaits(t, "too few readable shards", "a2", "b2", "c2") })
}

func TestBackfillWaitsForAJournaledBlobThatNoDiskLists(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) { testBackfillWaits(t, "the journal of a volume", "a1", "b1", "a2", "b2", "c2") })
}

// Too many disks of a blob that only a journal names are replaced. Its group keeps naming them.
func testBackfillWaits(t *testing.T, wait string, nodes ...string) {
	c, blob, release := startWithJournaledBlob(t)
	n := c.Node("c1")
	stays, _ := diskOf(c.Cluster, "c1")
	c.forget(blob, slices.Index(c.group(blob).Holders, stays)) // five shards of six
	var lost []placement.DiskID
	for _, name := range nodes {
		d, _ := diskOf(c.Cluster, name)
		lost = append(lost, d)
		restart(c.Cluster, name, func() { unmount(t, c.DiskPath(name)) })
	}
	for _, d := range lost {
		c.await(func() bool { return n.Root().MarkReplaced(t.Context(), d) == nil })
	}
	done := func() bool { return !slices.ContainsFunc(lost, n.Root().View().PG(placement.PGID(blob.PG())).Has) }
	c.await(func() bool { return done() || strings.Contains(fmt.Sprint(factsOf(c.Cluster).FillWaits()), wait) })
	require.False(t, done())

	release()
	c.await(done)
}

func TestTombstoneDoesNotEndAJournaledBlob(t *testing.T) {
	inVirtualTime(t, testTombstoneDoesNotEndAJournaledBlob)
}

func testTombstoneDoesNotEndAJournaledBlob(t *testing.T) {
	c, blob, _ := startWithJournaledBlob(t)
	id, d := diskOf(c.Cluster, "a1")
	slot := slices.Index(c.group(blob).Holders, id)
	c.deleteAt(blob, slot)
	shard := disk.ShardID{Blob: blob, Index: uint8(slot)}
	c.await(func() bool {
		done, _, err := fill.Ask(t.Context(), c.Node("a1").Fabric(), c.Node("a1").ID(), []disk.ShardID{shard}, true)
		return err == nil && done[0]
	})
	require.Equal(t, disk.Present, stateAt(t, d, shard))
}
