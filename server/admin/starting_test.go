package admin

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/server/manage"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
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
	nodes := func() []*node.Node { return []*node.Node{n} }
	ranges := func(r *http.Request) (any, error) {
		h := &manage.Ranges{Names: &manage.Names{Nodes: localNodes(nodes)}}
		return h.List(caller.Token(r, &iam.Origin{}, &audit.Call{}), "", false)
	}
	for _, route := range []func(*http.Request) (any, error){ranges, statusHandler{nodes: nodes}.census} {
		_, err := route(httptest.NewRequestWithContext(ctx, "GET", "/", nil))
		require.Equal(t, store.KindUnavailable, store.KindOf(err))
		require.ErrorContains(t, err, "still starting")
	}
}

// No handler may use a service that has not started.
func TestEveryRouteRespondsBeforeServicesStart(t *testing.T) {
	st := memstore.New()
	key := [32]byte{1}
	cfg := Config{
		Identity: func() client.ClusterIdentity { return client.ClusterIdentity{} },
		Nodes:    func() []*node.Node { return nil }, Logger: slog.New(slog.DiscardHandler),
		IAM: iam.New(st, key), Keys: kms.New(st, key), BucketKeys: sse.New(st, key),
		Addr: "127.0.0.1:0", Dir: t.TempDir(),
	}
	cfg.Targets = targets.New(st, cfg.Keys, nil)
	require.NoError(t, cfg.IAM.EnsureRoot(t.Context(), "root-key", "the secret of root"))
	s, err := Start(cfg)
	require.NoError(t, err)
	defer s.Close()
	ofProcess := regexp.MustCompile(`^/$|pprof|/trace|/load|/diagnostics`)
	ofService := regexp.MustCompile(`/v1/(volume|snapshots|schedules|retentions|files|buckets|audit|history|iam/(import|findings|explain))`)
	wildcard := regexp.MustCompile(`\{\w+\}`)
	for pattern := range gates(t) {
		if ofProcess.MatchString(pattern) {
			continue
		}
		method, path, _ := strings.Cut(wildcard.ReplaceAllString(pattern, "root"), " ")
		r, err := http.NewRequestWithContext(t.Context(), method, s.URL()+path, strings.NewReader("{}"))
		require.NoError(t, err)
		r.Header.Set("Authorization", "Bearer "+s.auth.token)
		response, err := http.DefaultClient.Do(r)
		require.NoError(t, err, pattern)
		require.NoError(t, response.Body.Close())
		if ofService.MatchString(pattern) {
			require.Equal(t, http.StatusServiceUnavailable, response.StatusCode, pattern)
		}
	}
}
