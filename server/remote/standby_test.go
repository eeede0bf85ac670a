package remote

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/remote"
)

// A client that was given one node outlives it, at the nearest one that it can reach, and comes back.
func TestStandbys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, st := inMemory(t)
		c.filesystem("fs", "somebody")
		var dead sync.Map
		served := make(chan string, 1)
		networks := map[string]*pipes{}
		for _, node := range []string{"given:1", "near:1", "far:1"} {
			cfg := c.config(&hooked{st, func() { served <- node }})
			cfg.Standbys = func(context.Context) []string { return []string{"hidden:1", "near:1", "far:1"} }
			networks[node] = servePipes(t, cfg, func() {
				if _, is := dead.Load(node); is {
					panic(http.ErrAbortHandler)
				}
			})
		}
		cl := c.openPipes(networks, "given:1")
		where := func() string {
			_, err := cl.Do(t.Context(), cl.NS(), []byte("k"), add("k"))
			require.NoError(t, err)
			return <-served
		}
		synctest.Wait()
		require.Equal(t, []string{"given:1", "near:1", "far:1"}, cl.Nodes())
		require.Equal(t, "given:1", where())
		dead.Store("given:1", true)
		require.Equal(t, "near:1", where())
		dead.Store("near:1", true)
		require.Equal(t, "far:1", where())
		time.Sleep(2 * remote.ReturnEvery)
		require.Equal(t, "far:1", where())
		dead.Clear()
		time.Sleep(2 * remote.ReturnEvery)
		require.Equal(t, "given:1", where())
	})
}

// The node dies before the client has tried the standbys.
func TestStandbysAreKnownOnOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, st := inMemory(t)
		c.filesystem("fs", "somebody")
		var dead sync.Map
		networks := map[string]*pipes{}
		for _, node := range []string{"given:1", "far:1"} {
			cfg := c.config(st)
			cfg.Standbys = func(context.Context) []string { return []string{"far:1"} }
			networks[node] = servePipes(t, cfg, func() {
				if _, is := dead.Load(node); is {
					panic(http.ErrAbortHandler)
				}
			})
		}
		cl := c.openPipes(networks, "given:1")
		dead.Store("given:1", true)
		require.Equal(t, []string{"given:1", "far:1"}, cl.Nodes())
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := cl.Do(ctx, cl.NS(), []byte("k"), add("k"))
		require.NoError(t, err)
	})
}

// servePipes starts a node in memory, which calls a function before each request.
func servePipes(t *testing.T, cfg Config, before func()) *pipes {
	cfg.TLS.NextProtos, cfg.TLS.ClientAuth = []string{"http/1.1"}, tls.NoClientCert
	s, l := newServer(cfg), &pipes{make(chan net.Conn), make(chan struct{})}
	serve := s.http.Handler
	s.http.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		before()
		serve.ServeHTTP(w, r)
	})
	go func() { _ = s.http.Serve(tls.NewListener(l, cfg.TLS)) }()
	t.Cleanup(func() { _ = s.http.Close() })
	return l
}

// openPipes opens the filesystem "fs" at such nodes, beginning with the first.
func (c *cluster) openPipes(networks map[string]*pipes, nodes ...string) *remote.Client {
	return c.openPipesWith(networks, remote.ClientConfig{Nodes: nodes})
}

func (c *cluster) openPipesWith(networks map[string]*pipes, cfg remote.ClientConfig) *remote.Client {
	cfg.Service = guard.Login{Region: region, Key: c.root}
	cfg.CA = c.print
	cfg.Filesystem = "fs"
	cfg.InOrder = true
	cfg.Dial = func(ctx context.Context, _, addr string) (net.Conn, error) {
		if networks[addr] == nil {
			return nil, errors.New("no route")
		}
		return networks[addr].dial(ctx, "", "")
	}
	cl, err := remote.Open(c.t.Context(), cfg)
	require.NoError(c.t, err)
	c.t.Cleanup(cl.Close)
	return cl
}

func TestAGivenStandbyOutlastsAllAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, st := inMemory(t)
		c.filesystem("fs", "somebody")
		var moved atomic.Bool
		networks := map[string]*pipes{}
		for _, node := range []string{"given:1", "far:1", "service:1"} {
			cfg := c.config(st)
			cfg.Standbys = func(context.Context) []string { return []string{"far:1"} }
			networks[node] = servePipes(t, cfg, func() {
				if moved.Load() && node != "service:1" {
					panic(http.ErrAbortHandler)
				}
			})
		}
		cl := c.openPipesWith(networks, remote.ClientConfig{Nodes: []string{"given:1"}, Standbys: []string{"service:1"}})
		time.Sleep(10 * remote.ReturnEvery)
		moved.Store(true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := cl.Do(ctx, cl.NS(), []byte("k"), add("k"))
		require.NoError(t, err)
	})
}
