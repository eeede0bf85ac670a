package node

import (
	"hash/crc32"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// startOnDrives starts nodes whose disks each count as a drive of their own.
func startOnDrives(t *testing.T, disks int, names ...string) *processes {
	return startOnDrivesAt(t, 0, disks, names...)
}

func startOnDrivesAt(t *testing.T, limit version.Cluster, disks int, names ...string) *processes {
	original := driveOf
	t.Cleanup(func() { driveOf = original })
	driveOf = func(path string) (uint64, error) { return uint64(crc32.ChecksumIEEE([]byte(path))), nil }
	c := startProcessesWith(t, func(cfg *config.Config) {
		cfg.MaxVersion = limit
		cfg.Disks = nil
		for range disks {
			cfg.Disks = append(cfg.Disks, config.Disk{Path: t.TempDir(), Bytes: 1 << 30, Class: "ssd"})
		}
	}, names...)
	if limit == oldVersion {
		c.stopAsOldRelease(0)
	}
	return c
}

func awaitMirror(t *testing.T, n *Node, want bool) {
	t.Helper()
	require.Eventually(t, func() bool {
		mirrored, _ := n.mirror.state()
		return mirrored == want
	}, time.Minute, 20*time.Millisecond)
}

func restoresOf(t *testing.T, cfg *config.Config) uint64 {
	disks, err := disksOf(cfg.Disks, nil)
	require.NoError(t, err)
	restores, err := mirror.ReadRestores(disks)
	require.NoError(t, err)
	return restores
}

func TestSecondStartChangesNothing(t *testing.T) {
	c := startOnDrives(t, 2, "a1")
	awaitMirror(t, c.nodes[0], true)
	typo := *c.cfgs[0]
	typo.Dir = filepath.Join(c.dir, "typo")
	for _, cfg := range []*config.Config{&typo, {Dir: typo.Dir, Disks: typo.Disks[1:]}} {
		_, err := Reserve(cfg)
		require.True(t, store.Is(err, store.KindConflict), "%v", err)
	}
	_, err := RestoreFromMirror(&typo)
	require.True(t, store.Is(err, store.KindConflict), "%v", err)
	require.NoDirExists(t, typo.Dir)
	require.Zero(t, restoresOf(t, &typo))

	c.stops[0]()
	c.start(0)
	c.settle()
}

func TestAnOldCopyOfTheDirectoryLeavesTheMirrorAlone(t *testing.T) {
	c := startOnDrives(t, 2, "a1")
	cfg, backup := c.cfgs[0], filepath.Join(t.TempDir(), "backup")
	awaitMirror(t, c.nodes[0], true)
	c.stops[0]()
	require.NoError(t, os.CopyFS(backup, os.DirFS(cfg.Dir)))
	for range 2 {
		c.start(0)
		c.settle()
		awaitMirror(t, c.nodes[0], true)
		c.stops[0]()
	}
	require.NoError(t, os.RemoveAll(cfg.Dir))
	require.NoError(t, os.CopyFS(cfg.Dir, os.DirFS(backup)))

	id, err := LoadIdentity(cfg.Dir)
	require.NoError(t, err)
	disks, err := disksOf(cfg.Disks, nil)
	require.NoError(t, err)
	old := &metaMirror{member: &member{cfg: cfg, id: id}}
	err = old.checkMirrorIsNotNewer(disks)
	require.ErrorContains(t, err, "has later changes")

	require.NoError(t, os.Remove(filepath.Join(cfg.Dir, identityFile)))
	restored, err := RestoreFromMirror(cfg)
	require.NoError(t, err)
	require.True(t, restored)
	c.start(0)
	c.settle()
}

func TestReservationCoversEmptyDirectories(t *testing.T) {
	empty := config.Disk{Path: t.TempDir()}
	first, err := Reserve(&config.Config{Dir: t.TempDir(), Disks: []config.Disk{empty, empty}})
	require.NoError(t, err)
	second := &config.Config{Dir: t.TempDir(), Disks: []config.Disk{empty}}
	_, err = Reserve(second)
	require.True(t, store.Is(err, store.KindConflict), "%v", err)
	first.Release()
	again, err := Reserve(second)
	require.NoError(t, err)
	again.Release()
	require.NoError(t, os.Remove(empty.Path), "something was written there")
}

func TestMirrorBeginsWhenADiskIsAdded(t *testing.T) {
	c := startOnDrives(t, 1, "a1")
	n := c.nodes[0]
	await(t, n.Registered())
	awaitMirror(t, n, false)
	_, err := n.AddDisk(t.Context(), n.ID(), config.Disk{Path: t.TempDir(), Bytes: 1 << 30, Class: "ssd"})
	require.NoError(t, err)
	awaitMirror(t, n, true)
}

func TestMirrorLeavesADrainingDisk(t *testing.T) {
	n := startOnDrives(t, 3, "a1").nodes[0]
	awaitMirror(t, n, true)
	before, _ := n.mirror.fs.Disk()
	id, err := disk.Identify(before)
	require.NoError(t, err)
	drain := &pb.SetDisk{Disk: uint32(id.Disk), Admin: uint32(placement.DiskDraining), Reason: "it is old"}
	require.NoError(t, n.Root().Propose(t.Context(), &pb.RootCommand{Cmd: &pb.RootCommand_SetDisk{SetDisk: drain}}, nil))
	require.Eventually(t, func() bool {
		at, _ := n.mirror.fs.Disk()
		return at != "" && at != before
	}, time.Minute, 20*time.Millisecond)
}

func TestMirrorLeavesAHungDisk(t *testing.T) {
	n := startOnDrives(t, 3, "a1").nodes[0]
	await(t, n.Ready())
	awaitMirror(t, n, true)
	before, _ := n.mirror.fs.Disk()
	disks, err := disksOf(n.Disks(), nil)
	require.NoError(t, err)
	found, err := mirror.Find(disks)
	require.NoError(t, err)
	pipe := filepath.Join(found.Dir(), "identity.new") // opening it waits for a reader
	thaw := n.stored.freeze()
	err = syscall.Mkfifo(pipe, 0o600)
	thaw()
	require.NoError(t, err)
	t.Cleanup(func() {
		if reader, err := os.OpenFile(pipe, os.O_RDWR, 0); err == nil {
			defer reader.Close()
			require.NoError(t, os.Remove(pipe))
		}
	})
	amended := make(chan error, 1)
	go func() { amended <- n.stored.amend(func(*Identity) {}) }()

	require.Eventually(t, func() bool {
		stalls := n.disks.writeProbes.Load().stalls()
		return len(stalls) > 0 && stalls[0].Mirror == before
	}, time.Minute, 20*time.Millisecond)
	require.NoError(t, <-amended)
	require.Eventually(t, func() bool {
		at, _ := n.mirror.fs.Disk()
		return at != "" && at != before
	}, time.Minute, 20*time.Millisecond)
}

func TestMirrorFollowsTheNumberOfVoters(t *testing.T) {
	c := startOnDrives(t, 2, "a1", "b1", "c1")
	n, cfg := c.nodes[1], c.cfgs[1]
	awaitMirror(t, c.nodes[0], false)
	awaitMirror(t, n, false)
	c.stops[0]()
	c.stops[2]()
	require.Eventually(t, func() bool {
		_, err := n.Recovery().Recover(t.Context(), recovery.Request{Lost: []string{"a1", "c1"}, AcceptLoss: true})
		return err == nil
	}, time.Minute, 200*time.Millisecond)
	awaitMirror(t, n, true)
	c.stops[1]()

	// The node still knows other nodes, and must not wait for them with an empty log.
	require.NoError(t, os.RemoveAll(metaDir(cfg)))
	_, err := Open(cfg, Options{Fabric: fabric.NewNetwork().Join(n.ID()), Logger: slog.New(slog.DiscardHandler), Credentials: &pki.Credentials{}})
	require.ErrorContains(t, err, "the metadata mirror has the only copy")

	require.NoError(t, os.RemoveAll(cfg.Dir))
	restored, err := RestoreFromMirror(cfg)
	require.NoError(t, err)
	require.True(t, restored)
	require.FileExists(t, filepath.Join(cfg.Dir, witnessFile))
	c.start(1)
	await(t, c.nodes[1].Registered())
	require.Len(t, c.nodes[1].Root().View().RemovedNodes(), 2)
}

func TestMirrorAvoidsFailedDisks(t *testing.T) {
	c := startOnDrives(t, 3, "a1")
	fail := func(path string) {
		id, err := disk.Identify(path)
		require.NoError(t, err)
		require.Error(t, c.nodes[0].Data().ByID()[id.Disk].Fail(syscall.EIO))
	}
	await(t, c.nodes[0].Ready())
	first := c.cfgs[0].Disks[0].Path
	fail(first)
	c.stops[0]()
	c.start(0)
	n := c.nodes[0]
	await(t, n.Ready())
	awaitMirror(t, n, true)
	at, _ := n.mirror.fs.Disk()
	require.NotEqual(t, first, at)

	fail(at)
	require.Eventually(t, func() bool {
		mirrored, problem := n.mirror.state()
		return !mirrored && problem != ""
	}, time.Minute, 20*time.Millisecond)
	c.stops[0]()
	c.start(0)
	mirrored, problem := c.nodes[0].mirror.state()
	require.False(t, mirrored)
	require.Contains(t, problem, "working disks")
}
