package node

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/config"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func TestDrainedDiskCountsForNeitherStartNorRestore(t *testing.T) {
	c := startOnDrives(t, 3, "a1")
	cfg := new(*c.cfgs[0])
	cfg.Disks = mirrorFirst(t, c.nodes[0])
	require.Eventually(t, func() bool {
		id, err := LoadIdentity(cfg.Dir)
		return err == nil && id.Layout != nil
	}, time.Minute, 20*time.Millisecond)
	disks, err := disksOf(cfg.Disks, nil)
	require.NoError(t, err)
	layout := &diskLayout{Drained: map[string]string{disks[2].UUID: disks[2].Path}, Staying: []string{disks[0].UUID, disks[1].UUID}}
	require.NoError(t, c.nodes[0].stored.amend(func(id *Identity) { id.Layout = layout }))
	c.stops[0]()
	mountMirror := unmount(t, cfg.Disks[0].Path)
	mountDrained := unmount(t, cfg.Disks[2].Path)
	n, err := openAlone(t, cfg)
	require.NoError(t, err)
	n.kill()

	mountMirror()
	mountDrained()
	unmount(t, cfg.Disks[1].Path) // it alone has the revocation
	require.NoError(t, os.RemoveAll(cfg.Dir))
	_, err = RestoreFromMirror(cfg)
	require.ErrorContains(t, err, "may be out of date")

	require.NoError(t, os.Rename(cfg.Disks[2].Path, cfg.Disks[1].Path))
	_, err = RestoreFromMirror(cfg)
	require.ErrorContains(t, err, "may be out of date", "the empty path is that of the drained disk, but another is missing")
}

func TestDrainedDisksMayBeMissingInEveryVersion(t *testing.T) {
	for _, v := range []version.Cluster{oldVersion, version.V4} {
		t.Run(fmt.Sprint(v), func(t *testing.T) {
			c := startOnDrivesAt(t, v, 2, "a1")
			n := c.nodes[0]
			awaitMirror(t, n, true)
			addDrainedDisk(t, n)
			addDrainedDisk(t, n)
			require.Empty(t, n.mirror.unrecordedDrains())
			cfg := new(*c.cfgs[0])
			cfg.Disks = n.Disks()
			c.stops[0]()
			id, err := LoadIdentity(cfg.Dir)
			require.NoError(t, err)
			require.Equal(t, v >= version.V4, id.Layout != nil)

			unmount(t, cfg.Disks[2].Path)
			unmount(t, cfg.Disks[3].Path)
			require.NoError(t, os.RemoveAll(cfg.Dir))
			restored, err := RestoreFromMirror(cfg)
			require.NoError(t, err)
			require.True(t, restored)
			unmount(t, cfg.Disks[0].Path)
			_, err = openAlone(t, cfg)
			require.NoError(t, err)
		})
	}
}

func TestSoleVoterWithAPeerStartsWithoutItsDisk(t *testing.T) {
	c := startOnDrives(t, 1, "a1", "b1")
	cfg := c.cfgs[0]
	require.Eventually(t, func() bool {
		id, err := LoadIdentity(cfg.Dir)
		return err == nil && id.Layout != nil && id.Layout.HasPeers
	}, time.Minute, 20*time.Millisecond)
	c.stops[0]()
	unmount(t, cfg.Disks[0].Path)
	c.start(0)
	await(t, c.nodes[0].Ready())
}

func TestFormatEmptyDisksExcusesNoUnreadableDisk(t *testing.T) {
	c := startOnDrives(t, 4, "a1")
	cfg := new(*c.cfgs[0])
	cfg.Disks = mirrorFirst(t, c.nodes[0])
	cfg.FormatEmptyDisks = true
	c.stops[0]()
	makeUnreadable := func(i int) {
		unmount(t, cfg.Disks[i].Path)
		require.NoError(t, os.Symlink(cfg.Disks[i].Path, cfg.Disks[i].Path))
	}
	makeUnreadable(3)
	makeUnreadable(2)
	mount := unmount(t, cfg.Dir)
	_, err := RestoreFromMirror(cfg)
	require.ErrorContains(t, err, "may be out of date")
	mount()
	makeUnreadable(1)
	_, err = openAlone(t, cfg)
	require.ErrorContains(t, err, "new writes could be lost")
}

func TestRefusedStartSaysToRemoveDrainedPaths(t *testing.T) {
	c := startOnDrivesAt(t, oldVersion, 3, "a1")
	cfg := new(*c.cfgs[0])
	cfg.Disks = mirrorFirst(t, c.nodes[0])
	c.stops[0]()
	unmount(t, cfg.Disks[0].Path)
	unmount(t, cfg.Disks[1].Path)
	_, err := openAlone(t, cfg)
	var refusal *store.Error
	require.ErrorAs(t, err, &refusal)
	require.Contains(t, refusal.Hint, "if they were drained, remove their paths")
	cfg.Disks = cfg.Disks[2:]
	_, err = openAlone(t, cfg)
	require.NoError(t, err)
}

func TestRestoreDoesWithoutADrainedDiskAndOneMore(t *testing.T) {
	c := startOnDrives(t, 3, "a1")
	n := c.nodes[0]
	cfg := new(*c.cfgs[0])
	cfg.Disks = mirrorFirst(t, n)
	drained := addDrainedDisk(t, n)
	c.stops[0]()
	unmount(t, drained)
	unmount(t, cfg.Disks[2].Path)
	require.NoError(t, os.RemoveAll(cfg.Dir))
	restored, err := RestoreFromMirror(cfg)
	require.NoError(t, err)
	require.True(t, restored)
}

func TestOneDiskMayHaveTheRevocationBeforeVersion4(t *testing.T) {
	c := startOnDrivesAt(t, oldVersion, 2, "a1")
	cfg := new(*c.cfgs[0])
	addDrainedDisk(t, c.nodes[0])
	cfg.Disks = mirrorFirst(t, c.nodes[0])
	c.stops[0]()
	unmount(t, cfg.Disks[1].Path)
	require.NoError(t, os.RemoveAll(cfg.Dir))
	_, err := RestoreFromMirror(cfg)
	require.ErrorContains(t, err, "may be out of date")
}

func addDrainedDisk(t *testing.T, n *Node) (path string) {
	path = t.TempDir()
	before := len(n.mirror.layout.Load().Drained)
	id, err := n.AddDisk(t.Context(), n.ID(), config.Disk{Path: path, Bytes: 1 << 30, Class: "ssd"})
	require.NoError(t, err)
	last := n.Root().View().Plan()
	drain := &pb.ApplyPlan{Plan: &pb.PlanRow{Number: last.GetNumber() + 1, Disks: append([]uint32{uint32(id)}, last.GetDisks()...)}}
	require.NoError(t, n.Root().Propose(t.Context(), &pb.RootCommand{Cmd: &pb.RootCommand_ApplyPlan{ApplyPlan: drain}}, nil))
	require.Eventually(t, func() bool { return len(n.mirror.layout.Load().Drained) > before }, time.Minute, 20*time.Millisecond)
	return path
}
