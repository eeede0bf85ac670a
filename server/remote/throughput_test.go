package remote

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/remote"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// limited makes a filesystem of a throughput.
func (c *cluster) limited(name, mode string, rate float64) *catalog.Filesystem {
	limit, err := catalog.Throughput{}.With(mode, rate)
	require.NoError(c.t, err)
	f, _, err := catalog.New(c.store, slog.New(slog.DiscardHandler)).Create(context.Background(), name, "somebody", &catalog.Settings{Throughput: limit})
	require.NoError(c.t, err)
	return f
}

var zeroes [store.MaxBlob]byte

func write(ctx context.Context, cl *remote.Client, n int) error {
	_, err := cl.Put(ctx, store.Owner{NS: cl.NS(), Key: machine.Root.Key()}, store.ClassStandard, zeroes[:n])
	return err
}

// TestThroughputOfTheCluster has mounts of three nodes write and read as much as they get, on the
// engine. Together they get what their filesystem may have, to which a busy machine adds nothing.
func TestThroughputOfTheCluster(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	cell, err := local.Open(ctx, local.Config{
		Dir: t.TempDir(), Layout: local.Layout{Zones: 3, Nodes: 1}, Machines: []store.Machine{fsm.New()}, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, cell.Close()) }()
	require.NoError(t, cell.WaitReady(ctx))
	c := newCluster(t, cell.Store())
	const rate, call, nodes, lasts = 2 << 20, 128 << 10, 3, 5 * time.Second
	c.limited("limited", catalog.Provisioned, rate>>20)
	c.limited("bursting", catalog.Bursting, 0)
	free := c.limited("free", catalog.Elastic, 0)

	life, end := context.WithTimeout(ctx, lasts)
	defer end()
	began := time.Now()
	var moved, burst atomic.Int64
	var mounts sync.WaitGroup
	for range nodes {
		node := c.node(cell.Store()).Addr()
		for name, count := range map[string]*atomic.Int64{"limited": &moved, "bursting": &burst, "free": new(atomic.Int64)} {
			cl := c.open(c.root, name, node)
			for range 2 {
				mounts.Go(func() {
					for write(life, cl, call) == nil {
						count.Add(call)
						if name != "limited" { // the machine is small
							time.Sleep(50 * time.Millisecond)
						}
					}
				})
			}
		}
	}
	mounts.Wait()
	took := time.Since(began).Seconds()
	most := rate*(took+0.25) + nodes*(rate/2+2*call)
	t.Logf("%.1f MiB in %.1f s; at most %.1f", float64(moved.Load())/(1<<20), took, most/(1<<20))
	require.Less(t, float64(moved.Load()), most)

	files := catalog.New(cell.Store(), slog.New(slog.DiscardHandler))
	f, err := files.Find(ctx, "bursting")
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		l, err := files.Load(ctx, f)
		return err == nil && l.Spent >= uint64(burst.Load())
	}, 10*time.Second, 100*time.Millisecond, "what was written is counted")
	l, err := files.Rows(free).Load(ctx)
	require.NoError(t, err)
	require.Zero(t, l.Spent, "who has no limit never asks")
}

// TestWaitingForThroughput has calls wait for longer than a client has patience with a node that says
// nothing. They take no memory of the node, and all come to their end at the first attempt.
func TestWaitingForThroughput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, memstore.New(fsm.New()))
		c.limited("limited", catalog.Provisioned, 1)
		c.limited("free", catalog.Elastic, 0)
		cfg := c.config(c.store)
		cfg.TLS.NextProtos, cfg.TLS.ClientAuth = []string{"http/1.1"}, tls.NoClientCert
		s, l := newServer(cfg), &pipes{make(chan net.Conn), make(chan struct{})}
		serve, puts := s.http.Handler, atomic.Int64{}
		s.http.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == protocol.PathPut {
				puts.Add(1)
			}
			serve.ServeHTTP(w, r)
		})
		go func() { _ = s.http.Serve(tls.NewListener(l, cfg.TLS)) }()
		defer s.limits.Close()
		defer s.http.Close()
		open := func(name string) *remote.Client {
			cl, err := remote.Open(t.Context(), remote.ClientConfig{Nodes: []string{"node:1"}, Service: guard.Login{Region: region, Key: c.root}, Filesystem: name, CA: c.print, Dial: l.dial})
			require.NoError(t, err)
			return cl
		}
		free := open("free")
		defer free.Close()

		const mounts, each = 2, 4 // the last waits for 56 seconds, and patience is 42
		began := time.Now()
		var writers sync.WaitGroup
		for range mounts {
			cl := open("limited")
			defer cl.Close()
			for range each {
				writers.Go(func() {
					if err := write(t.Context(), cl, store.MaxBlob); err != nil {
						t.Error(err)
					}
				})
			}
		}
		time.Sleep(time.Second)
		synctest.Wait()
		require.Zero(t, s.uploads.Used(), "who waits takes no memory")
		require.NoError(t, write(t.Context(), free, store.MaxBlob))
		require.Equal(t, time.Second, time.Since(began), "another filesystem notices nothing")
		writers.Wait()
		require.InDelta(t, (mounts*each-1)*store.MaxBlob>>20, time.Since(began).Seconds(), 5)
		require.EqualValues(t, mounts*each+1, puts.Load(), "nobody has lost patience")
	})
}
