package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/node/topology"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// startWithDisks starts a cluster with one node in each zone, and stores some blobs.
func startWithDisks(t *testing.T, zones, disks int) *testcluster.Cluster {
	c := testcluster.Start(t, testcluster.Options{Zones: zones, Nodes: 1, DownOut: 5 * time.Second, Machines: objects, Configure: func(cfg *config.Config) {
		cfg.FormatEmptyDisks = false
		cfg.MetaGroups = 1
		cfg.Disks = nil
		for i := range disks {
			cfg.Disks = append(cfg.Disks, config.Disk{Path: fmt.Sprintf("%s-disk%d", cfg.Dir, i), Bytes: 1 << 30, Class: "ssd"})
		}
	}})
	putBlobs(t, c, "a1", 20)
	return c
}

// within waits for something in virtual time.
func within(t *testing.T, limit time.Duration, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(limit); !holds(); time.Sleep(time.Second) {
		require.True(t, time.Now().Before(end), what)
	}
}

// filesOpenIn lists what this process has open in a directory.
func filesOpenIn(t *testing.T, dir string) (files []string) {
	links, err := filepath.Glob("/proc/self/fd/*")
	require.NoError(t, err)
	for _, link := range links {
		target, _ := os.Readlink(link) // it may have been closed since
		if strings.HasPrefix(target, dir+"/") {
			files = append(files, target)
		}
	}
	return files
}

func diskAt(c *testcluster.Cluster, path string) (found health.Disk) {
	for _, z := range health.Compute(factsOf(c)).Zones {
		for _, d := range z.Nodes[0].Disks {
			if d.Path == path {
				found = d
			}
		}
	}
	return found
}

func awaitRelease(t *testing.T, c *testcluster.Cluster, path string) {
	t.Helper()
	require.NotEmpty(t, filesOpenIn(t, path))
	within(t, 5*time.Minute, "the disk is not released", func() bool { return diskAt(c, path).Released && len(filesOpenIn(t, path)) == 0 })
}

func awaitRefill(t *testing.T, c *testcluster.Cluster, path string, slots int) {
	t.Helper()
	within(t, 5*time.Minute, "the disk does not fill", func() bool {
		d, f := diskAt(c, path), factsOf(c)
		moving := slices.ContainsFunc(f.PGs, func(pg placement.PG) bool { return pg.Moving() > 0 })
		return !moving && d.Shards > 0 && f.Slots(placement.DiskID(d.ID)) >= slots*9/10
	})
	waitHealthy(t, c)
}

func hasCondition(c *testcluster.Cluster, name string) bool {
	return slices.ContainsFunc(health.Compute(factsOf(c)).Conditions, func(c health.Condition) bool { return c.Name == name })
}

// failDisk fails the first disk of b1, and returns how many slots it had.
func failDisk(t *testing.T, c *testcluster.Cluster) (path string, slots int) {
	path = c.DiskPath("b1")
	id := placement.DiskID(diskAt(c, path).ID)
	slots = factsOf(c).Slots(id)
	require.Error(t, c.Node("b1").Data().ByID()[id].Fail(syscall.EIO))
	return path, slots
}

func TestFailedDiskIsReleasedAndItsReplacementFills(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startWithDisks(t, 3, 2)
		time.Sleep(5 * time.Second)
		working := diskAt(c, c.DiskPath("b1"))
		require.NotNil(t, working.Fill)
		path, slots := failDisk(t, c)
		awaitRelease(t, c, path)
		awaitCondition(t, c, "disk-failed", "is released", "input/output error")
		require.Equal(t, working.Device, diskAt(c, path).Device)
		require.Zero(t, factsOf(c).Slots(placement.DiskID(working.ID)), "it was released before its rebuild")

		// A disk that was only added is left to the operator.
		_, err := c.Node("a1").AddDisk(t.Context(), c.Node("c1").ID(), config.Disk{Path: t.TempDir(), Bytes: 1 << 30, Class: "ssd"})
		require.NoError(t, err)
		unmount(t, path)
		_, err = replaceDisk(t, c, "b1", path)
		require.NoError(t, err)
		awaitRefill(t, c, path, slots)
		awaitCondition(t, c, "disk-unused", "disk 7 of c1 gets no data")
		applyChange(t, c, topology.Change{})
		within(t, time.Minute, "the added disk stays unused", func() bool { return !hasCondition(c, "disk-unused") })
	})
}

func TestReleasedDiskFillsWhenItIsReopened(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startWithDisks(t, 3, 2)
		path, slots := failDisk(t, c)
		awaitRelease(t, c, path)
		_, err := reopenDisk(t, c, "b1", path)
		require.NoError(t, err)
		awaitRefill(t, c, path, slots)
		require.False(t, diskAt(c, path).Released)
	})
}

// No other disk can take its shards, so the release must not wait for a rebuild.
func TestFailedDiskIsReleasedWithoutASpare(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startWithDisks(t, 3, 1)
		path, slots := failDisk(t, c)
		awaitRelease(t, c, path)
		unmount(t, path)
		_, err := replaceDisk(t, c, "b1", path)
		require.NoError(t, err)
		awaitRefill(t, c, path, slots)
	})
}

func TestFailedDiskWithTheLastCopyStaysOpen(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startWithDisks(t, 1, 1)
		_, d := diskOf(c, "a1")
		require.Error(t, d.Fail(syscall.EIO))
		time.Sleep(90 * time.Second)
		awaitCondition(t, c, "work-stuck", "release of disk 1 on a1", "the last copy")
		require.False(t, diskAt(c, c.DiskPath("a1")).Released)
	})
}

func applyChange(t *testing.T, c *testcluster.Cluster, change topology.Change) {
	plan, err := topology.ProposeOrShrink(t.Context(), factsOf(c), change, data.NewClient(c.Node("a1").Fabric()))
	require.NoError(t, err)
	require.NoError(t, c.Node("a1").Root().Propose(t.Context(), plan.Command, nil))
}

func TestDrainedDiskIsReleasedUntilTheDrainIsCanceled(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startWithDisks(t, 3, 2)
		path := c.DiskPath("b1")
		id := diskAt(c, path).ID
		slots := factsOf(c).Slots(placement.DiskID(id))
		c.Node("b1").FindJournalsWith(func(context.Context, []uint32) ([]string, error) { return []string{"vol-1"}, nil })
		applyChange(t, c, topology.Change{Drain: []string{fmt.Sprint(id)}})
		within(t, 5*time.Minute, "the drain does not end", func() bool { return factsOf(c).Plan.GetDoneMs() != 0 })
		time.Sleep(10 * time.Second)
		require.False(t, diskAt(c, path).Released, "a journal needs it")

		c.Node("b1").FindJournalsWith(func(context.Context, []uint32) ([]string, error) { return nil, nil })
		awaitRelease(t, c, path)
		time.Sleep(20 * time.Second)
		require.Empty(t, filesOpenIn(t, path))
		require.Equal(t, health.Healthy, health.Compute(factsOf(c)).Verdict)

		applyChange(t, c, topology.Change{Cancel: []string{fmt.Sprint(id)}})
		awaitRefill(t, c, path, slots)
	})
}

func TestDrainedZoneMayBeSwitchedOff(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startWithDisks(t, 4, 2)
		applyChange(t, c, topology.Change{Drain: []string{"d1"}})
		noJournals := func([]uint32) ([]string, error) { return nil, nil }
		within(t, 10*time.Minute, "the drain does not end", func() bool { return topology.Follow(factsOf(c), noJournals).Complete })
		c.Stop("d1")
		for range 10 {
			time.Sleep(9 * time.Second)
			s := health.Compute(factsOf(c))
			require.Equal(t, health.Healthy, s.Verdict, "%+v", s.Conditions)
		}
		require.False(t, hasCondition(c, "work-stuck"))
	})
}

func TestStuckWorkIsInTheStatus(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startWithDisks(t, 3, 1)
		fail := func(node, kind, resource string) {
			c.Node(node).Store().Retries().Failed(store.Work{Kind: kind, Resource: resource}, time.Now(), errors.New("no role \xff"))
		}
		for i := range 10 {
			fail("b1", "bucket-replication", fmt.Sprint("bucket b", i))
		}
		fail("c1", "bucket-replication", "bucket b0")
		require.False(t, hasCondition(c, "work-stuck"))
		time.Sleep(time.Minute)
		awaitCondition(t, c, "work-stuck", `bucket-replication of bucket b0 on b1, c1 has made no progress for 1m0s: "no role ?"`)
		require.Equal(t, health.Healthy, awaitCondition(t, c, "work-stuck", "bucket b3", "at least 6 more").Verdict)

		fail("b1", store.WorkVolumeOpen, "volume v")
		time.Sleep(time.Minute)
		require.Equal(t, health.Degraded, awaitCondition(t, c, "work-stuck", "volume-open of volume v").Verdict)
	})
}
