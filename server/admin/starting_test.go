package admin

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/store"
)

// The admin API listens before the node can reach rows and blobs.
func TestRoutesThatNeedTheStoreWaitForTheNode(t *testing.T) {
	cfg := config.Default()
	cfg.Name, cfg.Zone, cfg.Dir, cfg.Listen, cfg.Expect = "a1", "a", t.TempDir(), "a1:0", 2
	cfg.Disks = []config.Disk{{Path: filepath.Join(cfg.Dir, "disk"), Bytes: 1 << 30}}
	cfg.Complete()
	require.NoError(t, node.Found(&cfg))
	n, err := node.Open(&cfg, node.Options{Fabric: fabric.NewNetwork().Join(1), Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	defer n.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	s := &Server{cfg: Config{Nodes: func() []*node.Node { return []*node.Node{n} }}}
	for _, route := range []func(*http.Request) (any, error){s.listRanges, s.census} {
		_, err := route(httptest.NewRequestWithContext(ctx, "GET", "/", nil))
		require.Equal(t, store.KindUnavailable, store.KindOf(err))
		require.ErrorContains(t, err, "still starting")
	}
}
