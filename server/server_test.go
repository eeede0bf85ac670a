package server_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/server"
	"github.com/cairn-storage/cairn/store"
)

const anyPort = "127.0.0.1:0"

// newConfig starts a one-node cluster and returns a configuration with all listeners on.
func newConfig(t *testing.T) server.Config {
	dir, log := t.TempDir(), slog.New(slog.DiscardHandler)
	cluster, err := local.Open(t.Context(), local.Config{
		Dir: dir, Layout: local.Layout{Zones: 1, Nodes: 1}, Machines: server.StateMachines(), Logger: log,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	require.NoError(t, cluster.WaitReady(t.Context()))
	return server.Config{
		Settings: config.Config{Dir: dir, Region: "us-east-1", Admin: anyPort, S3: anyPort, NBD: anyPort, Files: anyPort},
		Engine:   cluster, Names: cluster.Store(), Nodes: cluster.Live, Logger: log, RequestLogger: log,
	}
}

func statusOf(t *testing.T, url string) int {
	t.Helper()
	resp, err := http.Get(url)
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	return resp.StatusCode
}

func dial(addr string) error {
	c, err := net.Dial("tcp", strings.TrimPrefix(addr, "http://"))
	if err != nil {
		return err
	}
	return c.Close()
}

func TestStartAndClose(t *testing.T) {
	cfg := newConfig(t)
	credentials := filepath.Join(cfg.Settings.Dir, server.CredentialsFile)
	var stages []string
	var early, ready server.Addresses
	cfg.Founder = true
	cfg.OnEvent = func(e server.Event, a server.Addresses) error {
		switch e {
		case server.AdminStarted:
			stages, early = append(stages, "admin"), a
		case server.Ready:
			stages, ready = append(stages, "ready"), a
		}
		return nil
	}
	cfg.WaitReady = func(context.Context) error {
		stages = append(stages, "wait")
		require.Equal(t, http.StatusOK, statusOf(t, early.Admin+"/healthz"), "the admin API does not wait for a quorum")
		require.NoFileExists(t, credentials)
		return nil
	}
	s, err := server.Start(t.Context(), cfg)
	require.NoError(t, err)
	require.Equal(t, []string{"admin", "wait", "ready"}, stages)
	require.Equal(t, server.Addresses{Admin: ready.Admin, Console: ready.Admin}, early)
	require.Equal(t, ready, s.Addresses())

	listeners := []string{ready.Admin, ready.S3, ready.NBD, ready.Files}
	for _, addr := range listeners {
		require.NoError(t, dial(addr))
	}
	require.Equal(t, http.StatusNotFound, statusOf(t, ready.S3+"/no-such-bucket"))
	require.FileExists(t, credentials)
	_, created, err := s.RootCredentials(t.Context())
	require.NoError(t, err)
	require.False(t, created, "Start has created the key")

	require.NoError(t, s.Close())
	for _, addr := range listeners {
		require.ErrorIs(t, dial(addr), syscall.ECONNREFUSED, addr)
	}
}

// shakyNames fails its first listings of accounts, as during an election.
type shakyNames struct {
	store.Names
	listings atomic.Int32
}

func (n *shakyNames) ListNames(ctx context.Context, kind store.NameKind, owner, after string, limit int) ([]store.Name, error) {
	if kind == store.NameAccount && owner == "root" && n.listings.Add(1) <= 2 {
		return nil, store.Errorf(store.KindUnavailable, "list names", "no quorum")
	}
	return n.Names.ListNames(ctx, kind, owner, after, limit)
}

func TestRestartedFounderOutwaitsALostQuorum(t *testing.T) {
	cfg := newConfig(t)
	cfg.Founder = true
	shaky := &shakyNames{Names: cfg.Names}
	for _, cfg.Names = range []store.Names{cfg.Names, shaky} {
		s, err := server.Start(t.Context(), cfg)
		require.NoError(t, err)
		require.NoError(t, s.Close())
	}
	require.Greater(t, shaky.listings.Load(), int32(2))
}

func TestStartVariants(t *testing.T) {
	base := newConfig(t)
	taken, err := net.Listen("tcp", anyPort)
	require.NoError(t, err)
	defer taken.Close()

	t.Run("empty addresses disable the listeners", func(t *testing.T) {
		cfg := base
		cfg.Settings = config.Config{Dir: base.Settings.Dir, Region: base.Settings.Region}
		s, err := server.Start(t.Context(), cfg)
		require.NoError(t, err)
		require.Zero(t, s.Addresses())
		require.NoError(t, s.Close())
		require.NoFileExists(t, filepath.Join(cfg.Settings.Dir, server.CredentialsFile), "only the founder has the root key")
	})
	t.Run("a wildcard is shown as the advertised host", func(t *testing.T) {
		cfg := base
		cfg.Settings.S3, cfg.Settings.Advertise = ":0", "localhost:7000"
		s, err := server.Start(t.Context(), cfg)
		require.NoError(t, err)
		require.Regexp(t, `^http://localhost:\d+$`, s.Addresses().S3)
		require.NoError(t, s.Close())
	})
	t.Run("a taken port falls back", func(t *testing.T) {
		cfg := base
		cfg.Settings.NBD, cfg.Settings.Files = taken.Addr().String(), taken.Addr().String()
		cfg.NBDFallback, cfg.FilesFallback = anyPort, anyPort
		s, err := server.Start(t.Context(), cfg)
		require.NoError(t, err)
		for _, addr := range []string{s.Addresses().NBD, s.Addresses().Files} {
			require.NotEqual(t, taken.Addr().String(), addr)
			require.NoError(t, dial(addr))
		}
		require.NoError(t, s.Close())
	})

	errAbort := errors.New("abort")
	for name, tc := range map[string]struct {
		change func(*server.Config)
		want   error
	}{
		"the engine fails": {func(c *server.Config) { c.WaitReady = func(context.Context) error { return errAbort } }, errAbort},
		"NBD port taken":   {func(c *server.Config) { c.Settings.NBD = taken.Addr().String() }, syscall.EADDRINUSE},
		"S3 port taken":    {func(c *server.Config) { c.Settings.S3 = taken.Addr().String() }, syscall.EADDRINUSE},
		"no certificate": {func(c *server.Config) {
			missing := filepath.Join(c.Settings.Dir, "missing.pem")
			c.Settings.S3TLS = config.TLS{Cert: missing, Key: missing}
		}, syscall.ENOENT},
	} {
		t.Run("a failed start stops the admin API: "+name, func(t *testing.T) {
			cfg := base
			var admin string
			cfg.OnEvent = func(e server.Event, a server.Addresses) error {
				require.Equal(t, server.AdminStarted, e)
				admin = a.Admin
				return nil
			}
			tc.change(&cfg)
			_, err := server.Start(t.Context(), cfg)
			require.ErrorIs(t, err, tc.want)
			require.ErrorIs(t, dial(admin), syscall.ECONNREFUSED)
		})
	}
}

func TestStartNeedsANode(t *testing.T) {
	_, err := server.Start(t.Context(), server.Config{Nodes: func() []*node.Node { return nil }})
	require.ErrorIs(t, err, server.ErrNoNode)
}
