package cluster

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// startWithObjects starts a cluster with the default treatment of empty disks, and so many
// disks a node, and stores a few objects that are too large to be inline.
func startWithObjects(t *testing.T, zones, disks int, downOut time.Duration) (*testcluster.Cluster, *load) {
	c, cl := start(t, testcluster.Options{Zones: zones, Nodes: 1, DownOut: downOut, Configure: func(cfg *config.Config) {
		cfg.FormatEmptyDisks, cfg.MetaGroups, cfg.Disks = false, 1, nil
		for i := range disks {
			cfg.Disks = append(cfg.Disks, config.Disk{Path: fmt.Sprintf("%s-disk%d", cfg.Dir, i), Bytes: 1 << 30, Class: "ssd"})
		}
	}})
	l := &load{sums: map[string][32]byte{}}
	for i := range 4 {
		key, body := fmt.Sprint("object", i), bytes.Repeat([]byte{byte(i)}, 300<<10)
		_, err := cl.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String(bucket), Key: &key, Body: bytes.NewReader(body)})
		require.NoError(t, err)
		l.sums[key] = sha256.Sum256(body)
	}
	return c, l
}

// unmount leaves an empty mount point at path; mount brings the disk back.
func unmount(t *testing.T, path string) (mount func()) {
	require.NoError(t, os.Rename(path, path+".away"))
	require.NoError(t, os.Mkdir(path, 0o700))
	return func() {
		require.NoError(t, os.Remove(path), "something was written to the mount point")
		require.NoError(t, os.Rename(path+".away", path))
	}
}

func factsOf(c *testcluster.Cluster) *health.Facts {
	return health.Collect(context.Background(), c.Node("a1").Fabric(), c.Node("a1").Root())
}

// awaitCondition waits for a condition whose text contains all of some words.
func awaitCondition(t *testing.T, c *testcluster.Cluster, name string, words ...string) (s *health.Status) {
	t.Helper()
	for end := time.Now().Add(patience); ; time.Sleep(100 * time.Millisecond) {
		s = health.Compute(factsOf(c))
		if slices.ContainsFunc(s.Conditions, func(c health.Condition) bool {
			return c.Name == name && !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(c.What, w) })
		}) {
			return s
		}
		require.True(t, time.Now().Before(end), "no %s with %q in %+v", name, words, s.Conditions)
	}
}

func restart(c *testcluster.Cluster, name string, meanwhile func()) {
	c.Stop(name)
	meanwhile()
	c.Restart(name)
	c.WaitReady()
}

func replaceDisk(t *testing.T, c *testcluster.Cluster, name, path string) (*pb.ReplaceDiskReply, error) {
	return c.Node("a1").ReplaceDisk(t.Context(), c.Node(name).ID(), path, func() error { return nil })
}

func awaitState(t *testing.T, c *testcluster.Cluster, id placement.DiskID, want placement.AdminState) {
	t.Helper()
	require.Eventually(t, func() bool {
		return placement.AdminState(c.Node("a1").Root().View().Disk(id).Admin) == want
	}, patience, 50*time.Millisecond)
}

// groupsThatNeed counts the placement groups that need the missing disk of a node.
func groupsThatNeed(t *testing.T, c *testcluster.Cluster, name string) int {
	t.Helper()
	f := factsOf(c)
	last, err := f.LastCopies(health.Loss{Disks: f.MissingAt(uint32(c.Node(name).ID()), c.DiskPath(name))}, nil)
	require.NoError(t, err)
	return last.Groups
}

// The only disk is not mounted at the start, and is marked out. Nothing is written in its place,
// and when it is mounted, it serves without a restart.
func TestUnmountedDiskIsMissing(t *testing.T) {
	t.Parallel()
	c, l := startWithObjects(t, 1, 1, time.Second)
	id, _ := diskOf(c, "a1")
	var mount func()
	restart(c, "a1", func() { mount = unmount(t, c.DiskPath("a1")) })
	awaitState(t, c, id, placement.DiskOut)
	restart(c, "a1", func() {})
	require.Equal(t, health.Unavailable, awaitCondition(t, c, "disk-missing", c.DiskPath("a1")).Verdict)
	require.NotZero(t, groupsThatNeed(t, c, "a1"))
	mount()
	waitHealthy(t, c)
	l.check(t, gateway(t, c, "a1"))
	require.Len(t, c.Node("a1").Root().View().Disks(), 1)
}

// A row that the first release wrote has no paths. The disk that it lacks is missing all the same.
func TestDiskIsMissingAtTheFirstStartAfterAnUpgrade(t *testing.T) {
	t.Parallel()
	c, _ := startWithObjects(t, 1, 2, time.Hour)
	n, path := c.Node("a1"), c.DiskPath("a1")
	old := n.Root().View().Node(1)
	require.NoError(t, n.Root().Propose(t.Context(), &pb.RootCommand{Cmd: &pb.RootCommand_Register{Register: &pb.RegisterNode{
		Node: &pb.NodeRow{Name: old.Name, Zone: old.Zone, Addr: old.Addr, Incarnation: old.Incarnation, Voter: true, MaxVersion: old.MaxVersion},
	}}}, nil))
	restart(c, "a1", func() { require.NoError(t, os.Rename(path, path+".away")) })
	awaitCondition(t, c, "disk-missing", "disk 1 of a1", path)
	require.NoDirExists(t, path)
}

// A disk is unmounted under a running node, and is then replaced.
func TestDiskIsUnmountedAndReplacedWhileRunning(t *testing.T) {
	t.Parallel()
	c, l := startWithObjects(t, 3, 1, time.Hour)
	id, _ := diskOf(c, "b1")
	path := c.DiskPath("b1")
	_, err := replaceDisk(t, c, "b1", path)
	require.Equal(t, store.KindNotEmpty, store.KindOf(err), "%v", err)
	_, err = replaceDisk(t, c, "b1", path+"x")
	require.Equal(t, store.KindNotFound, store.KindOf(err), "%v", err)

	mount := unmount(t, path)
	putBlobs(t, c, "a1", 5)
	awaitCondition(t, c, "disk-missing", path)
	mount()
	waitHealthy(t, c)

	unmount(t, path)
	awaitCondition(t, c, "disk-missing", path)
	require.Zero(t, groupsThatNeed(t, c, "b1"), "the other nodes have copies")
	require.NoError(t, os.WriteFile(filepath.Join(path, "photo"), nil, 0o600))
	_, err = replaceDisk(t, c, "b1", path)
	require.ErrorContains(t, err, "photo")
	require.NoError(t, os.Remove(filepath.Join(path, "photo")))
	reply, err := replaceDisk(t, c, "b1", path)
	require.NoError(t, err)
	require.EqualValues(t, id, reply.Replaces)
	awaitState(t, c, id, placement.DiskRetired)
	waitHealthy(t, c)
	requireWhole(t, c, l)
}

// The only disk is replaced. Its rebuild has no source, so it is not done, also after a restart,
// until the data is back or deleted.
func TestRebuildWithoutSourcesIsNotDone(t *testing.T) {
	for _, end := range []string{"back", "deleted"} {
		t.Run(end, func(t *testing.T) {
			t.Parallel()
			c, l := startWithObjects(t, 1, 1, time.Second)
			path := c.DiskPath("a1")
			mount := unmount(t, path)
			_, err := replaceDisk(t, c, "a1", path)
			require.NoError(t, err)
			awaitCondition(t, c, "repairing", "cannot be read", "object")
			restart(c, "a1", func() {})
			require.Equal(t, health.Unavailable, awaitCondition(t, c, "repairing", "cannot be read", "object").Verdict)
			require.True(t, slices.ContainsFunc(health.Doctor(factsOf(c)), func(r health.CheckResult) bool { return !r.OK && r.Name == "redundancy" }))

			cl := gateway(t, c, "a1")
			if end == "deleted" {
				for key := range l.sums {
					_, err := cl.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: aws.String(bucket), Key: &key})
					require.NoError(t, err)
				}
			} else {
				require.NoError(t, os.Rename(path, path+".new"))
				require.NoError(t, os.Mkdir(path, 0o700))
				mount()
				require.Eventually(t, func() bool { return c.Node("a1").Data().ByID()[1] != nil }, patience, 10*time.Millisecond)
				l.check(t, cl)
			}
			waitHealthy(t, c)
			putBlobs(t, c, "a1", 5)
		})
	}
}

// Disks are known by their identity, whatever path they are at.
func TestDisksAtTheWrongPaths(t *testing.T) {
	t.Parallel()
	c, l := startWithObjects(t, 3, 2, time.Hour)
	first, second, others := c.Config("b1").Disks[0].Path, c.Config("b1").Disks[1].Path, c.DiskPath("c1")
	move := func(from, to string) { require.NoError(t, os.Rename(from, to)) }
	disks := len(c.Node("a1").Root().View().Disks())

	// One is absent, and the other takes its place: the path that it left is not a new one.
	restart(c, "b1", func() { move(second, second+".away"); move(first, second) })
	awaitCondition(t, c, "disk-missing", first, "empty")
	require.NoDirExists(t, first)

	foreign := disk.Identity{Cluster: [16]byte{1}, UUID: [16]byte{2}, Disk: 1}
	restart(c, "b1", func() { require.NoError(t, disk.Format(first, foreign)) })
	awaitCondition(t, c, "disk-missing", first, "another cluster")
	require.NoFileExists(t, filepath.Join(first, "lock"), "it was opened")

	copyOf := func(path string) {
		require.NoError(t, os.RemoveAll(first))
		require.NoError(t, os.CopyFS(first, os.DirFS(path)))
	}
	restart(c, "b1", func() { copyOf(second) })
	awaitCondition(t, c, "disk-missing", first, "a copy")

	c.Stop("b1")
	restart(c, "c1", func() { copyOf(others) })
	restart(c, "b1", func() {})
	awaitCondition(t, c, "disk-missing", first, "node c1")

	require.NoError(t, os.RemoveAll(first))
	move(second+".away", first)
	waitHealthy(t, c)
	require.Len(t, c.Node("a1").Root().View().Disks(), disks)
	l.check(t, gateway(t, c, "a1"))
}

// Directories of one filesystem are one disk, for space and for what the data survives.
func TestDisksOnOneFilesystemCountOnce(t *testing.T) {
	inVirtualTime(t, testDisksOnOneFilesystemCountOnce)
}

func testDisksOnOneFilesystemCountOnce(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Zones: 1, Nodes: 1, Machines: objects, Configure: func(cfg *config.Config) {
		cfg.Disks = nil
		for i := range 4 {
			cfg.Disks = append(cfg.Disks, config.Disk{Path: fmt.Sprintf("%s-disk%d", cfg.Dir, i), Class: "ssd"})
		}
	}})
	waitHealthy(t, c)
	s := awaitCondition(t, c, "disks-share-device", "disk 1 of a1", "disk 4 of a1")
	require.Equal(t, s.Zones[0].Nodes[0].Disks[0].Bytes, s.Space.Raw)
	require.LessOrEqual(t, s.Space.Free, s.Space.Raw)
	require.Equal(t, "no redundancy, survives no loss", s.Data.Margin)
}

// All disks of a cluster with redundancy are replaced. The new ones list no blob, which must not
// pass for a complete rebuild.
func TestRebuildAfterAllDisksAreLost(t *testing.T) {
	t.Parallel()
	c, _ := startWithObjects(t, 3, 1, time.Hour)
	for _, name := range c.Names() {
		unmount(t, c.DiskPath(name))
	}
	for _, name := range c.Names() {
		awaitCondition(t, c, "disk-missing", c.DiskPath(name))
	}
	for _, name := range c.Names() {
		_, err := replaceDisk(t, c, name, c.DiskPath(name))
		require.NoError(t, err)
	}
	require.Equal(t, health.Unavailable, awaitCondition(t, c, "repairing", "cannot be read", "object").Verdict)
}
