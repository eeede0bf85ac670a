package node

import (
	"log/slog"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/store"
)

// The only node of a cluster lost its metadata, or its disk is not mounted. It does not
// begin an empty cluster in its place, however often it is started.
func TestOnlyNodeWithoutMetadataDoesNotStart(t *testing.T) {
	cfg := configOf(t, t.TempDir(), "a1", "a")
	require.NoError(t, Found(cfg))
	net := fabric.NewNetwork()
	open := func() (*Node, error) {
		f := net.Join(1)
		t.Cleanup(f.Close)
		return Open(cfg, Options{Fabric: f, Logger: slog.New(slog.DiscardHandler)})
	}
	n, err := open()
	require.NoError(t, err)
	await(t, n.Ready())
	require.NoError(t, n.Close())
	away := metaDir(n.cfg) + ".away"
	require.NoError(t, os.Rename(metaDir(n.cfg), away))
	for range 2 {
		_, err = open()
		require.Equal(t, store.KindCorrupt, store.KindOf(err), "%v", err)
	}
	require.NoError(t, os.RemoveAll(metaDir(n.cfg)))
	require.NoError(t, os.Rename(away, metaDir(n.cfg)))
	n, err = open()
	require.NoError(t, err)
	await(t, n.Ready())
	require.NoError(t, n.Close())
}
