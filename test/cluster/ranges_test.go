package cluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/client"
	files "github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/objectapi/machine"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// changeRanges asks a node for a random change. Its failure is no error: faults may be under way.
func changeRanges(ctx context.Context, n *node.Node, ns store.NS, key string, rng *rand.Rand) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	var ranges []client.Range
	for _, r := range n.Root().View().Ranges(ns) {
		ranges = append(ranges, client.Range{Start: string(r.Start), End: string(r.End), Group: r.Group})
	}
	switch x := workload.NextRangeChange(ranges, key, uint32(len(n.Root().View().Groups())-1), rng); {
	case x.To != 0:
		_ = n.Ranges().Move(ctx, ns, []byte(x.Key), x.To)
	case x.Merge:
		_ = n.Ranges().Merge(ctx, ns, []byte(x.Key))
	default:
		_ = n.Ranges().Split(ctx, ns, []byte(x.Key))
	}
}

// keepDoing calls f with any node that serves, again and again until stop is called.
func keepDoing(t *testing.T, c *testcluster.Cluster, rest time.Duration, f func(context.Context, *node.Node, *rand.Rand)) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		for rng := rand.New(rand.NewPCG(rand.Uint64(), 0)); retry.Sleep(ctx, rest) == nil; {
			if n := c.Node(c.Names()[rng.IntN(len(c.Names()))]); n != nil && isReady(n.Ready()) {
				f(ctx, n, rng)
			}
		}
	})
	stop = func() { cancel(); wg.Wait() }
	t.Cleanup(stop)
	return stop
}

// moveRange moves the range of a key to a group, and waits until it is there.
func moveRange(t *testing.T, n *node.Node, ns store.NS, key string, to uint32) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		require.NoError(c, n.Ranges().Move(t.Context(), ns, []byte(key), to))
		r, _ := n.Root().View().RangeOf(ns, []byte(key))
		require.Equal(c, to, r.Group)
	}, patience, 20*time.Millisecond)
}

func putInline(t *testing.T, st store.Store, ns store.NS, key string, size int) {
	_, err := machine.NewClient(st).Put(t.Context(), ns, key, &machine.Put{Size: int64(size), Body: machine.Body{Inline: make([]byte, size)}})
	require.NoError(t, err)
}

// listAll checks a listing, page by page, until one cannot be had.
func listAll(ctx context.Context, st store.Store, ns store.NS, landmarks []string) (wrong, failed error) {
	for l := (machine.List{Max: 7}); ; {
		page, err := machine.NewClient(st).List(ctx, ns, l)
		if err != nil {
			return nil, err
		}
		var keys []string
		for _, x := range page.Entries {
			keys = append(keys, x.Key)
		}
		if err := workload.CheckPage(landmarks, l.After, keys, page.More); err != nil || !page.More {
			return err, nil
		}
		l.After = page.Next
	}
}

func TestObjectsAreLinearizableWhileRangesChange(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: objects})
	h, stop := record(t, c, 4)
	var landmarks []string
	for i := range 20 {
		landmarks = append(landmarks, fmt.Sprint("k", i, ".landmark"))
		putInline(t, c.Node("a1").Store(), h.ns, landmarks[i], 1)
	}
	stopChanges := keepDoing(t, c, 50*time.Millisecond, func(ctx context.Context, n *node.Node, rng *rand.Rand) {
		changeRanges(ctx, n, h.ns, busyKey(h), rng)
	})
	stopListing := keepDoing(t, c, 20*time.Millisecond, func(ctx context.Context, n *node.Node, _ *rand.Rand) {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		wrong, _ := listAll(ctx, n.Store(), h.ns, landmarks)
		assert.NoError(t, wrong)
	})
	version := func() uint64 {
		return slices.MaxFunc(c.Node("a1").Root().View().Ranges(h.ns), func(a, b *pb.RangeRow) int { return int(a.Gen) - int(b.Gen) }).Gen
	}
	for _, fault := range []func(*testing.T, *testcluster.Cluster, string){lossy, killed, cutOff} {
		fault(t, c, leaderOf(c, h.ns))
		c.WaitReady()
		until := version() + 20
		require.Eventually(t, func() bool { return version() >= until }, patience, 10*time.Millisecond)
		h.awaitKnown(t, knownPerFault)
	}
	stopChanges()
	stopListing()
	stop()
}

// No call may fail, and nothing may be lost or done twice, although answers are lost.
func TestFilesystemsAndVolumesMoveInUse(t *testing.T) {
	d := startDrill(t, 3)
	n, fs := d.Node("a1"), store.MakeNS(store.KindFile, d.name(store.NameFilesystem, "fs"))
	f := &fileClients{t: t, stopped: make(chan struct{}), won: map[string]int{}}
	f.start(fs, []store.Store{d.st, d.Node("b1").Store()})
	id, h := newVolume(t, d.st), volumeHost(t, d.Cluster, "a1")
	w := writeVolume(t, h, id, 0, 4, 1<<20)
	stop := keepDoing(t, d.Cluster, 50*time.Millisecond, func(ctx context.Context, n *node.Node, rng *rand.Rand) {
		changeRanges(ctx, n, fs, "", rng)
	})
	lossy(t, d.Cluster, "c1")
	stop()
	for group := range uint32(3) {
		moveRange(t, n, fs, "", 1+group)
		moveRange(t, n, id.Family, "", 1+group)
		w.await(t, 8)
	}
	close(f.stopped)
	f.running.Wait()
	f.check()
	w.stop()
	require.NoError(t, h.Close())

	h = volumeHost(t, d.Cluster, "b1")
	defer h.Close()
	device, err := h.Open(t.Context(), id)
	require.NoError(t, err)
	defer device.Close()
	w.check(t, device)
}

func TestBalancerSplitsSpreadsAndMerges(t *testing.T) {
	inVirtualTime(t, testBalancerSplitsSpreadsAndMerges)
}

func testBalancerSplitsSpreadsAndMerges(t *testing.T) {
	d := startDrillWith(t, testcluster.Options{Zones: 1, Configure: func(c *config.Config) {
		c.Ranges.Size, c.Ranges.Window = "32KiB", time.Second
	}})
	view := d.Node("a1").Root().View()
	var keys []string
	for i := range 200 {
		keys = append(keys, fmt.Sprintf("%03d", i))
		putInline(t, d.st, d.ns, keys[i], 1000)
	}
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		bytes := map[uint32]int64{}
		for _, r := range d.Node("a1").Ranges().List(t.Context(), d.ns) {
			require.NotNil(c, r.Load)
			require.LessOrEqual(c, r.Load.Bytes, int64(32<<10))
			bytes[r.Group] += r.Load.Bytes
		}
		for group := range uint32(3) {
			require.InDelta(c, 75<<10, bytes[1+group], 32<<10)
		}
	}, patience, 100*time.Millisecond)
	wrong, failed := listAll(t.Context(), d.st, d.ns, keys)
	require.NoError(t, wrong)
	require.NoError(t, failed)

	before := len(view.Ranges(d.ns))
	for _, key := range keys {
		_, err := machine.NewClient(d.st).Delete(t.Context(), d.ns, key, machine.Removal{})
		require.NoError(t, err)
	}
	require.Eventually(t, func() bool { return len(view.Ranges(d.ns)) < before }, patience, 100*time.Millisecond)
}

// A filesystem that outgrows a range is split between its subtrees, and those spread over the groups.
func TestBalancerSplitsAFilesystem(t *testing.T) { inVirtualTime(t, testBalancerSplitsAFilesystem) }

func testBalancerSplitsAFilesystem(t *testing.T) {
	d := startDrillWith(t, testcluster.Options{Zones: 1, Configure: func(c *config.Config) {
		c.Ranges.Size, c.Ranges.Window = "48KiB", time.Second
	}})
	ctx, ns := t.Context(), store.MakeNS(store.KindFile, d.name(store.NameFilesystem, "fs"))
	c := files.NewClient(d.st, ns)
	_, err := c.Format(ctx, &files.Format{Mode: 0o777})
	require.NoError(t, err)
	require.NoError(t, c.Divide(ctx))
	const dirs, each = 12, 10
	for i := range dirs * each {
		_, err := c.Put(ctx, &files.Put{Path: files.Path{Dir: files.Root, Names: []string{fmt.Sprint(i % dirs), fmt.Sprint(i)}}, Data: make([]byte, 1500)})
		require.NoError(t, err)
	}
	layout, err := c.Layout(ctx)
	require.NoError(t, err)
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		groups := map[uint32]bool{}
		for _, r := range d.Node("a1").Root().View().Ranges(ns) {
			groups[r.Group] = true
			if len(r.Start) > 0 {
				start := files.Ino(binary.BigEndian.Uint64(r.Start))
				assert.Equal(t, start, layout.Region(start))
			}
		}
		require.Len(c, groups, 3)
	}, patience, 100*time.Millisecond)
	l, err := c.ListPaths(ctx, &files.ListPaths{Dir: files.Root, Max: files.MaxPage})
	require.NoError(t, err)
	require.Len(t, l.List, dirs*each)
}

// fillingFS is a metadata disk of 100 GiB that reports 5 GiB free once filling is set.
type fillingFS struct {
	vfs.FS
	filling *atomic.Bool
}

func (f fillingFS) GetDiskUsage(string) (vfs.DiskUsage, error) {
	if f.filling.Load() {
		return vfs.DiskUsage{AvailBytes: 5 << 30, TotalBytes: 100 << 30}, nil
	}
	return vfs.DiskUsage{AvailBytes: 50 << 30, TotalBytes: 100 << 30}, nil
}

// With two nodes each group has one voter. No write fails while the bucket leaves the one whose disk fills.
func TestGroupOnAFillingDiskShedsItsRanges(t *testing.T) {
	inVirtualTime(t, testGroupOnAFillingDiskShedsItsRanges)
}

func testGroupOnAFillingDiskShedsItsRanges(t *testing.T) {
	filling := map[string]*atomic.Bool{"a1": {}, "a2": {}}
	c := testcluster.Start(t, testcluster.Options{
		Zones: 1, Nodes: 2, Machines: objects,
		Configure: func(c *config.Config) { c.Ranges.Window = time.Second },
		Equip:     func(name string, o *node.Options) { o.MetaFS = fillingFS{vfs.Default, filling[name]} },
	})
	st := c.Node("a1").Store()
	row, err := st.CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: bucket, Owner: "o"})
	require.NoError(t, err)
	ns, keys := store.MakeNS(store.KindObject, row.ID), []string{"0000"}
	putInline(t, st, ns, keys[0], 1000)

	voter := func() string {
		view := c.Node("a1").Root().View()
		r, _ := view.RangeOf(ns, nil)
		voters := view.GroupNodes(r.Group)
		require.Len(t, voters, 1)
		return c.Names()[slices.IndexFunc(c.Names(), func(name string) bool { return c.Node(name).ID() == voters[0] })]
	}
	for range 2 {
		from := voter()
		filling[from].Store(true)
		for began := time.Now(); voter() == from; time.Sleep(50 * time.Millisecond) {
			require.Less(t, time.Since(began), patience, "the range is still on %s", from)
			keys = append(keys, fmt.Sprintf("%04d", len(keys)))
			putInline(t, st, ns, keys[len(keys)-1], 1000)
		}
		filling[from].Store(false)
	}
	wrong, failed := listAll(t.Context(), st, ns, keys)
	require.NoError(t, wrong)
	require.NoError(t, failed)
}

func TestGroupsGrowWithTheCluster(t *testing.T) { inVirtualTime(t, testGroupsGrowWithTheCluster) }

func testGroupsGrowWithTheCluster(t *testing.T) {
	d := startDrillWith(t, testcluster.Options{Zones: 1, Configure: func(c *config.Config) {
		c.MetaGroups, c.NodesPerMetaGroup, c.Ranges.Window = 1, 1, time.Second
	}})
	n := d.Node("a1")
	putInline(t, d.st, d.ns, "k", 1)
	d.Grow("a", 2)
	require.Eventually(t, func() bool { return len(n.Root().View().Groups()) == 3 }, patience, 50*time.Millisecond)
	moveRange(t, n, d.ns, "", 2)
	wrong, failed := listAll(t.Context(), d.Node("a2").Store(), d.ns, []string{"k"})
	require.NoError(t, wrong)
	require.NoError(t, failed)
}

// An object is renamed back and forth between two ranges, which move, during a backup.
func TestBackupHasASplitBucketAtOneInstant(t *testing.T) {
	t.Parallel()
	d := startDrill(t, 1)
	n := d.Node("a1")
	d.object("a", 20_000)
	want := d.read("a")
	require.NoError(t, n.Ranges().Split(t.Context(), d.ns, []byte("m")))
	moveRange(t, n, d.ns, "a", 1)
	from, to := "a", "z"
	stopRenames := keepDoing(t, d.Cluster, time.Millisecond, func(context.Context, *node.Node, *rand.Rand) {
		objects := machine.NewClient(d.st)
		r, err := objects.Head(t.Context(), d.ns, from)
		if assert.NoError(t, err) {
			_, err = objects.Rename(t.Context(), d.ns, to, &machine.Rename{From: from, Stamp: r.Stamp()})
			assert.NoError(t, err)
		}
		from, to = to, from
	})
	var backups []*backup.Backup
	for i := range uint32(3) {
		moveRange(t, n, d.ns, "z", 2+i%2)
		require.NoError(t, n.Ranges().Move(t.Context(), d.ns, []byte("z"), 3-i%2))
		backups = append(backups, d.backUp(func(backup.Object) {}))
	}
	stopRenames()
	for i, b := range backups {
		d.lose("a1")
		require.NoError(t, d.restore("a1", b, store.Era(1+i)))
		d.resume("a1")
		var found []string
		for _, key := range []string{"a", "z"} {
			if got := d.read(key); got == want {
				found = append(found, key)
			} else {
				require.Equal(t, d.read("never written"), got)
			}
		}
		require.Len(t, found, 1)
		require.Empty(t, d.dangling())
	}
}

// The directory is set back as if the root group had lost a move.
func TestRepairFindsRangesThatTheDirectoryHasLost(t *testing.T) {
	inVirtualTime(t, testRepairFindsRangesThatTheDirectoryHasLost)
}

func testRepairFindsRangesThatTheDirectoryHasLost(t *testing.T) {
	d, ctx := startDrill(t, 1), t.Context()
	n := d.Node("a1")
	putInline(t, d.st, d.ns, "a", 1)
	moveRange(t, n, d.ns, "", 1)
	require.NoError(t, n.Ranges().Split(ctx, d.ns, []byte("m")))
	moveRange(t, n, d.ns, "m", 2)
	putInline(t, d.st, d.ns, "z", 1)
	require.NoError(t, n.Ranges().Rows.Reshape(ctx, d.ns, 1))
	directory, err := n.Root().Directory(ctx, d.ns, 0)
	require.NoError(t, err)
	directory.Ranges = []*pb.RangeRow{{Ns: uint64(d.ns), Group: 1, Gen: directory.Version + 1, Moved: true}}
	require.NoError(t, n.Root().ReplaceRanges(ctx, directory))

	require.NoError(t, n.Ranges().Repair(ctx))
	wrong, failed := listAll(ctx, d.st, d.ns, []string{"a", "z"})
	require.NoError(t, wrong)
	require.NoError(t, failed)
}
