package offsite

import (
	"errors"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/server"
)

func TestAMetadataRestoreKeepsTheNewKeys(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	old := newCluster(t, oneNode, inDir(t)).start()
	c := toRestore(t, oneNode, old.destroy(), newest).start()
	require.NoError(t, c.admin.AcceptRestore(ctx))
	n := c.cell.Live()[0]
	keys := must(node.OffsiteKeys(n))(t)
	require.Len(t, keys.Backup, 1)
	saved := offsite.Dir(t.TempDir())
	var taken *backup.Manifest
	eventually(t, func() (err error) {
		taken, err = n.Backups().Take(ctx, func(o backup.Object) error { return saved.Put(ctx, o.Name, o.Data) })
		return err
	})
	c.stop()

	cfg := config.Default()
	cfg.Dir, cfg.Name, cfg.Zone = local.FounderDir(c.dir), "a1", "a"
	cfg.Disks = n.Disks()
	require.NoError(t, errors.Join(os.RemoveAll(cfg.Dir+"/meta"), os.Remove(cfg.Dir+"/node.json")))
	must(node.Restore(ctx, &cfg, must(backup.Open(ctx, saved, taken.ID, keys.Cluster))(t), 0, node.Options{Machines: server.StateMachines()}))(t)
	again := c.start().cell.Live()[0]
	require.Equal(t, n.SigningKey(), again.SigningKey())
	require.Equal(t, keys, must(node.OffsiteKeys(again))(t))
}
