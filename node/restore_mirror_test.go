package node

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/raftgroup"
)

func TestRestoreKeepsTheMirrorOfALostDirectory(t *testing.T) {
	c := startOnDrives(t, 2, "a1")
	cfg := new(*c.cfgs[0])
	awaitMirror(t, c.nodes[0], true)
	c.stops[0]()
	require.NoError(t, os.RemoveAll(cfg.Dir))
	disks, err := disksOf(cfg.Disks, nil)
	require.NoError(t, err)
	r := restorer{cfg: cfg}
	r.Era = 1
	kept, _, err := r.keepMirror(disks, true)
	require.NoError(t, err)
	repeated, _, err := r.keepMirror(nil, true)
	require.NoError(t, err)
	require.Equal(t, kept, repeated)

	cfg.Dir = kept
	_, err = openAlone(t, cfg)
	require.NoError(t, err)
}

func takeBackup(t *testing.T, n *Node) *backup.Backup {
	ctx, target := t.Context(), offsite.Dir(t.TempDir())
	var manifest string
	require.Eventually(t, func() bool {
		m, err := n.Backups().Take(ctx, func(o backup.Object) error { return target.Put(ctx, o.Name, o.Data) })
		if err == nil {
			manifest = m.ID
		}
		return err == nil
	}, time.Minute, 100*time.Millisecond)
	from, err := backup.Open(ctx, target, manifest, n.ClusterKey())
	require.NoError(t, err)
	return from
}

func TestRestoreKeepsAMirrorWhoseDiskReturns(t *testing.T) {
	for name, away := range map[string][]int{"the mirror": {0}, "its key": {1}, "both": {0, 1}} {
		t.Run(name, func(t *testing.T) {
			c := startOnDrives(t, 2, "a1")
			cfg := new(*c.cfgs[0])
			cfg.Disks = mirrorFirst(t, c.nodes[0])
			from := takeBackup(t, c.nodes[0])
			c.stops[0]()
			former, err := LoadIdentity(cfg.Dir)
			require.NoError(t, err)
			var mounts []func()
			for _, i := range away {
				mounts = append(mounts, unmount(t, cfg.Disks[i].Path))
			}
			require.NoError(t, os.RemoveAll(metaDir(cfg))) // the identity remains
			restored, err := Restore(t.Context(), cfg, from, 0, Options{})
			require.NoError(t, err)
			require.True(t, restored.MirrorAwaited)

			n, err := openAlone(t, cfg)
			require.NoError(t, err)
			for _, mount := range mounts {
				mount()
			}
			awaitMirror(t, n.Node, true)
			require.Eventually(t, func() bool {
				_, err := LoadIdentity(restored.KeptMirror)
				return err == nil
			}, time.Minute, 20*time.Millisecond)
			length, err := raftgroup.LogLength(filepath.Join(restored.KeptMirror, "meta"), former.Incarnation)
			require.NoError(t, err)
			require.Equal(t, c.nodes[0].host.LogLength(), length)
		})
	}
}
