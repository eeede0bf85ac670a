package node

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/store"
)

func TestDrainedDiskCountsForNeitherStartNorRestore(t *testing.T) {
	c := startOnDrives(t, 3, "a1")
	cfg := new(*c.cfgs[0])
	cfg.Disks = mirrorFirst(t, c.nodes[0])
	require.NoError(t, c.nodes[0].amend(func(id *Identity) { id.DrainedPaths = []string{cfg.Disks[2].Path} }))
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
}

func TestSoleVoterWithAPeerStartsWithoutItsDisk(t *testing.T) {
	c := startOnDrives(t, 1, "a1", "b1")
	cfg := c.cfgs[0]
	require.Eventually(t, func() bool {
		id, err := LoadIdentity(cfg.Dir)
		return err == nil && id.HasPeers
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
	c := startOnDrivesAt(t, version.V3, 3, "a1")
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
