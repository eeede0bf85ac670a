package cluster

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/store"
)

// The power fails before each sync of a restore, and again when its repetition has ended.
func TestRestoreLosesItsPower(t *testing.T) { inVirtualTime(t, testRestoreLosesItsPower) }

func testRestoreLosesItsPower(t *testing.T) {
	meta := vfs.NewCrashableMem()
	d := startDrillWith(t, testcluster.Options{Zones: 1, Equip: func(_ string, o *node.Options) { o.MetaFS = meta }})
	d.object("kept", 20_000)
	want, b, cfg := d.read("kept"), d.backUp(func(backup.Object) {}), d.Config("a1")
	d.lose("a1")
	restore := func(fs vfs.FS) {
		_, err := node.Restore(t.Context(), cfg, b, 0, node.Options{Machines: allMachines(), MetaFS: fs})
		require.NoError(t, err)
	}

	type remains struct {
		meta     *vfs.MemFS
		identity []byte
	}
	var mu sync.Mutex
	var crashes []remains
	first, identity := vfs.NewCrashableMem(), filepath.Join(cfg.Dir, "node.json")
	restore(errorfs.Wrap(first, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData {
			mu.Lock()
			defer mu.Unlock()
			id, err := os.ReadFile(identity)
			assert.NoError(t, err)
			crashes = append(crashes, remains{first.CrashClone(vfs.CrashCloneCfg{}), id})
		}
		return nil
	})))
	require.Greater(t, len(crashes), 10)

	for i, c := range crashes {
		require.NoError(t, os.WriteFile(identity, c.identity, 0o600))
		_, err := node.Open(cfg, node.Options{Fabric: fabric.NewNetwork().Join(1), Logger: testcluster.Logger(t), MetaFS: c.meta})
		require.ErrorContains(t, err, "its restore was interrupted")
		restore(c.meta)
		if i == len(crashes)/2 || i == len(crashes)-1 { // a start takes seconds
			meta = c.meta.CrashClone(vfs.CrashCloneCfg{})
			d.resume("a1")
			require.Equal(t, want, d.read("kept"))
			d.name(store.NameAccount, "new")
			d.Kill("a1")
		}
	}
}
