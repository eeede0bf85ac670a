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
		require.Equal(t, []string{"given:1", "near:1", "far:1"}, cl.nodes())
		require.Equal(t, "given:1", where())
		dead.Store("given:1", true)
		require.Equal(t, "near:1", where())
		dead.Store("near:1", true)
		require.Equal(t, "far:1", where())
		time.Sleep(2 * returnEvery)
		require.Equal(t, "far:1", where())
		dead.Clear()
		time.Sleep(2 * returnEvery)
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
		require.Equal(t, []string{"given:1", "far:1"}, cl.nodes())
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
func (c *cluster) openPipes(networks map[string]*pipes, nodes ...string) *Client {
	return c.openPipesWith(networks, ClientConfig{Nodes: nodes})
}

func (c *cluster) openPipesWith(networks map[string]*pipes, cfg ClientConfig) *Client {
	cfg.Region, cfg.Key, cfg.Filesystem = region, c.root, "fs"
	trust := transport(c.print)
	trust.DialContext = func(ctx context.Context, _, addr string) (net.Conn, error) {
		if networks[addr] == nil {
			return nil, errors.New("no route")
		}
		return networks[addr].dial(ctx, "", "")
	}
	cl := newClient(cfg, trust)
	cl.at.Store(0)
	require.NoError(c.t, cl.open(c.t.Context()))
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
		cl := c.openPipesWith(networks, ClientConfig{Nodes: []string{"given:1"}, Standbys: []string{"service:1"}})
		time.Sleep(10 * returnEvery)
		moved.Store(true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := cl.Do(ctx, cl.NS(), []byte("k"), add("k"))
		require.NoError(t, err)
	})
}
