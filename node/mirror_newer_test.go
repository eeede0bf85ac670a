package node

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/node/raftlog"
	"github.com/cairn-storage/cairn/store"
)

// stopAheadOfTheDirectory stops the only node and gives its mirror more writes, as if the directory
// had been put back from a snapshot. It returns the mirror's disk and folder.
func stopAheadOfTheDirectory(t *testing.T, c *processes, writes int) (at, dir string) {
	awaitMirror(t, c.nodes[0], true)
	c.stops[0]()
	disks, err := disksOf(c.cfgs[0].Disks, nil)
	require.NoError(t, err)
	_, dir, err = mirror.Locate(disks)
	require.NoError(t, err)
	l, err := raftlog.Open(filepath.Join(dir, "meta", "raftlog"), raftlog.Options{})
	require.NoError(t, err)
	for range writes {
		require.NoError(t, l.Set(0, "later", []byte("write")).Wait())
	}
	require.NoError(t, l.Close())
	return filepath.Dir(filepath.Dir(dir)), dir
}

func TestDirectoryGetsTheLastWriteOfItsMirror(t *testing.T) {
	c := startOnDrives(t, 2, "a1")
	stopAheadOfTheDirectory(t, c, 1)
	c.start(0)
	c.settle()
	c.stops[0]()
	l, err := raftlog.Open(filepath.Join(metaDir(c.cfgs[0]), "raftlog"), raftlog.Options{})
	require.NoError(t, err)
	require.Equal(t, "write", string(l.Value(0, "later")))
	require.NoError(t, l.Close())
}

// unmount takes a directory away until mount is called.
func unmount(t *testing.T, path string) (mount func()) {
	away := filepath.Join(t.TempDir(), "away")
	require.NoError(t, os.Rename(path, away))
	return func() { require.NoError(t, os.Rename(away, path)) }
}

// loneNode is the only node of a cluster, with the first reason that it gave for stopping.
type loneNode struct {
	*Node
	stopped chan error
	kill    func()
}

func openAlone(t *testing.T, cfg *config.Config) (*loneNode, error) {
	return openAloneOn(t, cfg, disk.OSVolume)
}

func openAloneOn(t *testing.T, cfg *config.Config, volume func(path string) disk.Volume) (*loneNode, error) {
	id, err := LoadIdentity(cfg.Dir)
	require.NoError(t, err)
	creds, err := pki.NewCredentials([]byte(id.CACert), []byte(id.Cert), []byte(id.Key), time.Now)
	require.NoError(t, err)
	stopped := make(chan error, 1)
	var first sync.Once
	n, err := Open(cfg, Options{
		Fabric: fabric.NewNetwork().Join(id.Node), Logger: slog.New(slog.DiscardHandler), Credentials: creds,
		OnFatal: func(err error) { first.Do(func() { stopped <- err }) }, Volume: volume,
	})
	if err != nil {
		return nil, err
	}
	kill := sync.OnceFunc(n.Kill)
	t.Cleanup(kill)
	await(t, n.Ready())
	return &loneNode{n, stopped, kill}, nil
}

func TestNewerMirrorThatTurnsUpStopsTheNode(t *testing.T) {
	for _, v := range []version.Cluster{oldVersion, version.V4} {
		t.Run(fmt.Sprint(v), func(t *testing.T) {
			c := startOnDrivesAt(t, v, 3, "a1")
			cfg := c.cfgs[0]
			at, dir := stopAheadOfTheDirectory(t, c, 2)
			_, err := openAlone(t, cfg)
			require.ErrorContains(t, err, "has later changes")

			mount := unmount(t, at)
			n, err := openAlone(t, cfg)
			require.NoError(t, err)
			n.kill() // the directory's log is now the longer one
			n, err = openAlone(t, cfg)
			require.NoError(t, err)
			require.ErrorContains(t, n.mirror.missingMirrorDisk(), at)
			require.Equal(t, v < version.V4, n.mirror.mayBeOldCopy())

			mount()
			require.Eventually(t, func() bool { return len(n.stopped) > 0 }, time.Minute, 20*time.Millisecond)
			require.ErrorContains(t, <-n.stopped, dir)
			require.Len(t, n.Data().Disks(), 2)
			n.kill()
			_, err = openAlone(t, cfg)
			require.ErrorIs(t, err, errOutOfDate)
			_, named, err := mirror.Locate([]mirror.Disk{{Path: at}})
			require.NoError(t, err)
			require.Equal(t, dir, named, "the disk is as it was")

			unmount(t, dir) // the operator gives up its changes
			_, err = openAlone(t, cfg)
			require.NoError(t, err)
		})
	}
}

func TestPathWithoutADiskHoldsNoDeletion(t *testing.T) {
	c := startOnDrives(t, 3, "a1")
	awaitMirror(t, c.nodes[0], true)
	c.stops[0]()
	cfg := c.cfgs[0]
	cfg.Disks = append(cfg.Disks, config.Disk{Path: "/proc/never-mounted", Bytes: 1 << 30, Class: "ssd"})
	n, err := openAlone(t, cfg)
	require.NoError(t, err)
	require.Error(t, n.mirror.missingMirrorDisk())
	require.False(t, n.mirror.mayBeOldCopy())
}

func TestOlderMirrorThatTurnsUpIsDeleted(t *testing.T) {
	c := startOnDrives(t, 3, "a1")
	at, dir := stopAheadOfTheDirectory(t, c, 0)
	mount := unmount(t, at)
	n, err := openAlone(t, c.cfgs[0])
	require.NoError(t, err)
	mount()
	require.Eventually(t, func() bool {
		_, err := os.Stat(dir)
		return os.IsNotExist(err)
	}, time.Minute, 20*time.Millisecond)
	require.NoError(t, n.mirror.missingMirrorDisk())
	require.Empty(t, n.stopped)

	require.NoError(t, os.WriteFile(filepath.Join(at, eraFile), []byte("1\n"), 0o600))
	_, err = n.mirror.mirrorIsNewer(dir)
	require.ErrorIs(t, err, errNotCompared, "that of a later restore is kept")
}

func TestOldDirectoryIsRefusedWithoutItsMirror(t *testing.T) {
	for _, disks := range []int{1, 3} {
		c := startOnDrives(t, disks, "a1")
		cfg := c.cfgs[0]
		c.stops[0]()
		backup := filepath.Join(t.TempDir(), "backup")
		require.NoError(t, os.CopyFS(backup, os.DirFS(cfg.Dir)))
		c.start(0)
		c.settle()
		n := c.nodes[0]
		length := n.host.LogLength()
		require.Eventually(t, func() bool {
			noted, _ := readProgress(filepath.Join(cfg.Disks[disks-1].Path, progressName(n.id.Incarnation)))
			return noted >= length
		}, time.Minute, 20*time.Millisecond)
		c.stops[0]()
		require.NoError(t, os.RemoveAll(cfg.Dir))
		require.NoError(t, os.Rename(backup, cfg.Dir))

		mount := unmount(t, cfg.Disks[0].Path)
		_, err := openAlone(t, cfg)
		require.ErrorContains(t, err, "out of date")
		mount()
		_, err = openAlone(t, cfg)
		require.ErrorIs(t, err, errOutOfDate)
	}
}

func TestLimitOfADiskStaysWhileItIsAway(t *testing.T) {
	dir := t.TempDir()
	stays, leaves, unknown := [16]byte{1}, [16]byte{2}, [16]byte{3}
	start := func(length uint64, with ...[16]byte) *admissions {
		a, err := loadAdmissions(dir, [16]byte{9}, length)
		require.NoError(t, err)
		for _, uuid := range with {
			a.add("", uuid)
		}
		require.NoError(t, a.save(true))
		return a
	}
	start(10, stays, leaves)
	start(20, stays)
	a := start(30, stays, leaves)
	require.Equal(t, []uint64{30, 20, 10}, []uint64{a.limit(stays), a.limit(leaves), a.limit(unknown)})
	require.EqualValues(t, 40, start(40).limit(leaves))
}

// mirrorFirst waits until all disks have pointers, and returns them with that of the mirror first.
func mirrorFirst(t *testing.T, n *Node) []config.Disk {
	awaitMirror(t, n, true)
	disks := slices.Clone(n.Disks())
	for _, d := range disks {
		require.Eventually(t, func() bool { return hasPointer(mirror.Disk{Path: d.Path}) }, time.Minute, 20*time.Millisecond)
	}
	at, _ := n.mirror.fs.Disk()
	i := slices.IndexFunc(disks, config.Disk{Path: at}.SamePath)
	disks[0], disks[i] = disks[i], disks[0]
	return disks
}

func TestMissingDisksMayHaveRevokedTheMirror(t *testing.T) {
	c := startOnDrivesAt(t, oldVersion, 4, "a1")
	cfg := new(*c.cfgs[0])
	cfg.Disks = mirrorFirst(t, c.nodes[0])
	c.stops[0]()
	unmount(t, cfg.Disks[3].Path)
	unmount(t, cfg.Disks[2].Path)
	var mounts []func()
	for _, d := range cfg.Disks[:2] {
		mounts = append(mounts, unmount(t, d.Path))
		_, err := openAlone(t, cfg)
		require.ErrorContains(t, err, "new writes could be lost")
	}
	for _, mount := range mounts {
		mount()
	}

	require.NoError(t, os.RemoveAll(cfg.Dir))
	_, err := RestoreFromMirror(cfg)
	require.ErrorContains(t, err, "may be out of date")
	cfg.FormatEmptyDisks = true
	restored, err := RestoreFromMirror(cfg)
	require.NoError(t, err)
	require.True(t, restored)
}

func TestRestoreSeesARevocationOnAnAddedDisk(t *testing.T) {
	c := startOnDrives(t, 3, "a1")
	cfg := *c.cfgs[0]
	cfg.Disks = mirrorFirst(t, c.nodes[0])
	require.NoError(t, c.nodes[0].stored.amend(func(id *Identity) { id.AddedDisks = cfg.Disks[2:] }))
	c.stops[0]()
	require.NoError(t, mirror.Invalidate([]mirror.Disk{{Path: cfg.Disks[2].Path}}))
	cfg.Dir = t.TempDir()
	cfg.Disks = cfg.Disks[:2]
	restored, err := RestoreFromMirror(&cfg)
	require.NoError(t, err)
	require.False(t, restored)
}

func TestWritesAfterARestoreLeaveStoredShardsAlone(t *testing.T) {
	c := startOnDrives(t, 2, "a1")
	cfg := c.cfgs[0]
	c.stops[0]()
	stored := map[store.Ref][]byte{}
	segments := map[string][]byte{}
	for round := range 3 {
		n, err := openAlone(t, cfg)
		require.NoError(t, err)
		payload := bytes.Repeat([]byte{byte(round + 1)}, 300<<10)
		owner := store.Owner{NS: store.MakeNS(store.KindObject, 1), Key: []byte("key")}
		var placed store.Placed
		require.Eventually(t, func() bool { // the disks may not have been reported yet
			placed, err = n.Store().Put(t.Context(), owner, store.ClassStandard, payload)
			return err == nil
		}, time.Minute, 20*time.Millisecond)
		require.NotContains(t, stored, placed.Ref)
		stored[placed.Ref] = payload
		for ref, want := range stored {
			got, err := n.Store().Get(t.Context(), ref, 0, len(want))
			require.NoError(t, err)
			require.True(t, bytes.Equal(want, bytes.Join(got.Parts(), nil)))
			got.Release()
		}
		awaitMirror(t, n.Node, true)
		n.kill()

		paths, err := filepath.Glob(filepath.Join(cfg.Disks[0].Path, "*.seg"))
		require.NoError(t, err)
		require.NotEmpty(t, paths)
		for _, path := range paths {
			now, err := os.ReadFile(path)
			require.NoError(t, err)
			require.True(t, bytes.HasPrefix(now, segments[path]), path)
			segments[path] = now
		}
		require.NoError(t, os.RemoveAll(cfg.Dir))
		restored, err := RestoreFromMirror(cfg)
		require.NoError(t, err)
		require.True(t, restored)
	}
}
