package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// imaged is a cluster of three nodes whose requests for a restart can be awaited.
type imaged struct {
	*testcluster.Cluster
	t        *testing.T
	ns       store.NS
	restarts chan string
}

func startImaged(t *testing.T) *imaged {
	c := &imaged{t: t, restarts: make(chan string, 8)}
	c.Cluster = testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: objects, Equip: func(name string, o *node.Options) {
		o.OnFatal = func(err error) {
			if errors.Is(err, node.ErrRestart) {
				c.restarts <- name
			} else {
				t.Errorf("%s gives up: %v", name, err)
			}
		}
	}})
	row, err := c.Node("a1").Store().CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: "image", Owner: "o"})
	require.NoError(t, err)
	c.ns = store.MakeNS(store.KindObject, row.ID)
	return c
}

// image copies all of a node, and starts it again. rollBack needs it stopped.
func (c *imaged) image(name string) (rollBack func()) {
	dir, image := c.Config(name).Dir, filepath.Join(c.t.TempDir(), "image")
	restart(c.Cluster, name, func() { require.NoError(c.t, os.CopyFS(image, os.DirFS(dir))) })
	return func() {
		require.NoError(c.t, os.RemoveAll(dir))
		require.NoError(c.t, os.Rename(image, dir))
	}
}

// rejoin restarts a node when it asks for that, and waits until it votes again.
func (c *imaged) rejoin(name string) {
	select {
	case asked := <-c.restarts:
		require.Equal(c.t, name, asked)
	case <-time.After(patience):
		require.Fail(c.t, "the old image was not recognised")
	}
	restart(c.Cluster, name, func() {})
	require.Eventually(c.t, func() bool { return votesOnlyAs(c.Cluster, name) }, patience, 50*time.Millisecond)
}

// A whole node is rolled back to before a write that it acknowledged. With the node that missed
// the write it would be a majority, and the write would be gone.
func TestOldImageDoesNotVote(t *testing.T) { inVirtualTime(t, testOldImageDoesNotVote) }

func testOldImageDoesNotVote(t *testing.T) {
	c := startImaged(t)
	former, rollBack := c.Incarnation("c1"), c.image("c1")
	require.Eventually(t, func() bool { return votesOnlyAs(c.Cluster, "c1") }, patience, 50*time.Millisecond)
	require.NoError(t, putAt(c.Cluster, "c1", c.ns, "before", patience))
	restart(c.Cluster, "c1", func() {})
	c.Stop("b1")
	require.NoError(t, putAt(c.Cluster, "a1", c.ns, "after", patience))
	c.Stop("a1")
	c.Stop("c1")
	rollBack()
	for range 3 { // starting it alone does not make it any newer
		c.Restart("c1")
		c.Stop("c1")
	}
	c.Restart("b1")
	c.Restart("c1")
	select {
	case <-c.Node("b1").Ready():
		require.Fail(t, "the old image has voted")
	case <-c.restarts:
		require.Fail(t, "it gave up its log although the groups have no leaders")
	case <-time.After(2 * impatience):
	}

	c.Restart("a1")
	c.rejoin("c1")
	require.NotEqual(t, former, c.Incarnation("c1"))
	c.Kill("a1")
	got, err := getAt(c.Cluster, "c1", c.ns, "after", patience)
	require.NoError(t, err)
	require.Equal(t, "after", got)
}

// The image is of an incarnation that has been succeeded since.
func TestImageOfAFormerIncarnation(t *testing.T) { inVirtualTime(t, testImageOfAFormerIncarnation) }

func testImageOfAFormerIncarnation(t *testing.T) {
	c := startImaged(t)
	image := filepath.Join(t.TempDir(), "image")
	restart(c.Cluster, "c1", func() {
		require.NoError(t, os.CopyFS(image, os.DirFS(c.Config("c1").Dir)))
		c.WipeMeta("c1")
	})
	require.Eventually(t, func() bool { return votesOnlyAs(c.Cluster, "c1") }, patience, 50*time.Millisecond)
	c.Stop("c1")
	c.Wipe("c1")
	require.NoError(t, os.Rename(image, c.Config("c1").Dir))
	c.Restart("c1")
	c.rejoin("c1")
}

// All nodes start once without their metadata mounted. When it is, they go on with it.
func TestUnmountedMetadataComesBack(t *testing.T) { inVirtualTime(t, testUnmountedMetadataComesBack) }

func testUnmountedMetadataComesBack(t *testing.T) {
	c := startImaged(t)
	require.NoError(t, putAt(c.Cluster, "a1", c.ns, "before", patience))
	meta := func(name string) string { return filepath.Join(c.Config(name).Dir, "meta") }
	for _, name := range c.Names() {
		c.Stop(name)
	}
	for _, name := range c.Names() {
		require.NoError(t, os.Rename(meta(name), meta(name)+".away"))
		c.Restart(name)
	}
	for _, name := range c.Names() {
		c.Stop(name)
		c.WipeMeta(name)
		require.NoError(t, os.Rename(meta(name)+".away", meta(name)))
	}
	for _, name := range c.Names() {
		c.Restart(name)
	}
	c.WaitReady()
	got, err := getAt(c.Cluster, "b1", c.ns, "before", patience)
	require.NoError(t, err)
	require.Equal(t, "before", got)
}

// A data disk comes back without its newest shard. At no moment may the status count on that shard.
func TestOldDiskImageIsNotCountedOn(t *testing.T) { inVirtualTime(t, testOldDiskImageIsNotCountedOn) }

func testOldDiskImageIsNotCountedOn(t *testing.T) {
	c := startWithBucket(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: objects})
	path, image := c.DiskPath("c1"), filepath.Join(t.TempDir(), "image")
	restart(c.Cluster, "c1", func() { require.NoError(t, os.CopyFS(image, os.DirFS(path))) })
	blob := c.object("newest", 1<<20)
	all := c.slots(blob)
	c.Stop("c1")
	require.NoError(t, os.RemoveAll(path))
	require.NoError(t, os.Rename(image, path))
	c.Restart("c1")
	c.await(func() bool { return health.Compute(factsOf(c.Cluster)).Verdict == health.Healthy })
	require.Equal(t, all, c.slots(blob))
}

// One of two copies is gone. The other is counted on only if it is no old image.
func TestOnlyCopyIsComparedWithTheMetadata(t *testing.T) {
	t.Parallel()
	c := startWithBucket(t, testcluster.Options{Zones: 2, Nodes: 1, Machines: objects})
	path := c.DiskPath("a1")
	image := filepath.Join(t.TempDir(), "image")
	restart(c.Cluster, "a1", func() { require.NoError(t, os.CopyFS(image, os.DirFS(path))) })
	c.WaitReady()
	c.st = c.Node("a1").Store()
	c.object("newest", 1<<20)
	peer := health.Loss{Nodes: []uint32{uint32(c.Node("b1").ID())}}
	c.Stop("b1")
	needsPeer := func() bool {
		last, err := factsOf(c.Cluster).LastCopies(peer, nil)
		return err != nil || last.Groups > 0
	}
	c.Stop("a1")
	c.Restart("a1")
	c.await(func() bool { return !needsPeer() })

	c.Stop("a1")
	require.NoError(t, os.RemoveAll(path))
	require.NoError(t, os.Rename(image, path))
	c.Restart("a1")
	c.await(func() bool {
		disks := factsOf(c.Cluster).ReportOf(uint32(c.Node("a1").ID())).GetDisks()
		return len(disks) == 1 && disks[0].Bad > 0
	})
	c.await(needsPeer)
}

func TestOnlyCopyOverrulesATombstone(t *testing.T) {
	t.Parallel()
	c := startWithBucket(t, testcluster.Options{Zones: 2, Nodes: 1, Machines: objects})
	blob := c.object("k", 1<<20)
	c.Stop("b1")
	id, _ := diskOf(c.Cluster, "a1")
	c.deleteAt(blob, slices.Index(c.group(blob).Holders, id))
	c.Stop("a1")
	c.Restart("a1")
	c.await(func() bool {
		disks := factsOf(c.Cluster).ReportOf(uint32(c.Node("a1").ID())).GetDisks()
		return len(disks) == 1 && disks[0].Bad > 0
	})
}

// A disk missed a write, and returns while the other holders are away. That is a debt, not damage.
func TestOnlyCopyDoesNotReportOwedShardsAsDamage(t *testing.T) {
	t.Parallel()
	c := startWithBucket(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: objects})
	late, _ := diskOf(c.Cluster, "c1")
	c.Stop("c1")
	placed, err := c.st.Put(t.Context(), store.Owner{NS: c.ns, Key: []byte("k")}, store.ClassStandard, []byte("data"))
	require.NoError(t, err)
	_, err = machine.NewClient(c.st).Put(t.Context(), c.ns, "k", &machine.Put{Body: machine.Body{Placed: []store.Placed{placed}}, Size: 4})
	require.NoError(t, err)
	blob := placed.Blob
	require.Contains(t, c.group(blob).Holders, late)
	for _, name := range []string{"a1", "b1"} {
		restart(c.Cluster, name, func() { require.NoError(t, os.RemoveAll(c.DiskPath(name))) })
	}
	c.Restart("c1")
	c.WaitReady()
	c.await(func() bool {
		disks := factsOf(c.Cluster).ReportOf(uint32(c.Node("c1").ID())).GetDisks()
		return len(disks) == 1 && !disks[0].Uncompared && !slices.Contains(disks[0].UncomparedPgs, blob.PG())
	})
	_, d := diskOf(c.Cluster, "c1")
	findings, _, err := d.Findings(0)
	require.NoError(t, err)
	require.Empty(t, findings)
	c.await(func() bool {
		conditions := health.Compute(factsOf(c.Cluster)).Conditions
		return slices.ContainsFunc(conditions, func(c health.Condition) bool { return c.Name == "data-unreadable" })
	})
}
