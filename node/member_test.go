package node

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
)

// founder returns the member of a node that is not started, for tests of one part.
func founder(t *testing.T) *member {
	cfg := &config.Config{Dir: t.TempDir(), Name: "a1", Zone: "a", Disks: []config.Disk{{Path: t.TempDir(), Bytes: 1 << 30}}}
	require.NoError(t, Found(cfg))
	id, err := LoadIdentity(cfg.Dir)
	require.NoError(t, err)
	return newMember(cfg, id, Options{Logger: slog.New(slog.DiscardHandler), Clock: time.Now, Volume: disk.OSVolume})
}
