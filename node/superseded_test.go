package node

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/store"
)

func TestDirectoriesFromBeforeARestoreStop(t *testing.T) {
	const why = "is from before a restore of the cluster: "
	c := startProcesses(t, "a1", "b1", "c1")
	stranger := startProcesses(t, "a1").nodes[0]
	ctx := t.Context()
	from := takeBackup(t, c.nodes[0])
	var old []config.Config
	for i, cfg := range c.cfgs {
		c.stops[i]()
		old = append(old, *cfg)
	}
	for _, cfg := range c.cfgs[:2] {
		cfg.Dir = t.TempDir()
		_, err := Restore(ctx, cfg, from, 0, Options{})
		require.NoError(t, err)
	}

	alone := fabric.NewNetwork().Join(1)
	defer alone.Close()
	_, err := Open(&old[0], Options{Fabric: alone, Logger: slog.New(slog.DiscardHandler)})
	require.ErrorContains(t, err, why+"its disk")
	require.ErrorContains(t, rejected(t, &old[1]), why+"its disk")

	c.start(0)
	require.NoError(t, c.nodes[2].checkPeerIsNotRestored(ctx, old[0].Advertise), "one restored node is no cluster")
	c.start(1)
	await(t, c.nodes[0].Registered())
	await(t, c.nodes[1].Registered())
	err = rejected(t, &old[2])
	require.ErrorContains(t, err, why+"the node at")
	require.Equal(t, store.KindConflict, store.KindOf(err))

	require.NoError(t, stranger.checkPeerIsNotRestored(ctx, old[0].Advertise), "another cluster")

	// The restore is given up.
	for i := range 2 {
		c.stops[i]()
		require.NoError(t, os.Remove(filepath.Join(old[i].Disks[0].Path, eraFile)))
	}
	for i := range old {
		c.cfgs[i] = &old[i]
		c.start(i)
	}
	c.settle()
}
