package failover

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// cluster serves one volume in memory through two NBD servers, with epochs as [nbd.Failover]
// specifies them. Every write has one byte value, and only the last one is kept.
type cluster struct {
	t     *testing.T
	nodes []*node

	mu       sync.Mutex
	identity string
	size     int64
	epoch    uint64
	value    byte
	changes  [][2]int64 // offset and length of trims and zeroing
	refusal  error      // of new connections
	failure  error      // of writes
}

type node struct {
	nbd.Exports // the methods that a client must not call
	*cluster
	address string
	server  *nbd.Server

	// cluster.mu guards these.
	hung    bool // it does not negotiate, and holds writes until resume is closed
	holding int  // writes
	resume  chan struct{}
}

func newCluster(t *testing.T, secure nbd.TLS) *cluster {
	c := &cluster{t: t, identity: "first", size: 4 << 30, epoch: 1}
	for range 2 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		n := &node{cluster: c, address: l.Addr().String(), resume: make(chan struct{})}
		n.server, err = nbd.NewServer(nbd.Config{Exports: n, TLS: secure, Logger: slog.New(slog.DiscardHandler)})
		require.NoError(t, err)
		c.nodes = append(c.nodes, n)
		go func() { _ = n.server.Serve(l) }()
		t.Cleanup(n.kill)
	}
	return c
}

// config names only the first node.
func (c *cluster) config() Config {
	return Config{
		Export: "db", Servers: []string{c.nodes[0].address}, Logger: slog.New(slog.NewTextHandler(c.t.Output(), nil)),
		probeEvery: 10 * time.Millisecond, silentFor: time.Hour, stalledFor: time.Hour, rejectedFor: 100 * time.Millisecond,
	}
}

func (c *cluster) open(cfg Config) *Volume {
	v, err := Open(c.t.Context(), cfg)
	require.NoError(c.t, err)
	c.t.Cleanup(v.Close)
	return v
}

func (c *cluster) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

// await waits for a condition, which may read the cluster's fields.
func (c *cluster) await(what string, is func() bool) {
	c.t.Helper()
	require.Eventually(c.t, func() (yes bool) {
		c.locked(func() { yes = is() })
		return yes
	}, time.Minute, time.Millisecond, what)
}

func (n *node) kill() { _ = n.server.Close() }

func (n *node) Describe(ctx context.Context, _ nbd.Peer, _ string) (info nbd.Info, err error) {
	var hung bool
	n.locked(func() {
		route := &nbd.Route{Export: "vol-1", Identity: n.identity, Servers: []string{n.nodes[0].address, n.nodes[1].address}}
		hung, info, err = n.hung, nbd.Info{Size: n.size, Route: route}, n.refusal
	})
	if hung {
		select {
		case <-ctx.Done():
		case <-n.resume:
		}
	}
	return info, err
}

func (n *node) Attach(ctx context.Context, peer nbd.Peer, name string) (nbd.Export, error) {
	info, err := n.Describe(ctx, peer, name)
	if err != nil {
		return nil, err
	}
	n.locked(func() {
		if peer.Failover.Retire >= n.epoch {
			n.epoch++
		}
		info.Route.Epoch = n.epoch
	})
	return &export{node: n, info: info}, nil
}

type export struct {
	nbd.Export // the methods that a client must not call
	node       *node
	info       nbd.Info
}

func (e *export) Info() nbd.Info { return e.info }
func (e *export) Size() int64    { return e.info.Size }
func (e *export) Detach()        {}

func (e *export) Read(_ context.Context, p []byte, _ int64, _ *nbd.Holes) error {
	e.node.locked(func() { p[0] = e.node.value })
	return nil
}

// Write ignores its context, as a process that is paused does.
func (e *export) Write(_ context.Context, p []byte, _ int64, fua bool) error {
	defer arena.Put(p)
	n, hung := e.node, false
	n.locked(func() { hung, n.holding = n.hung, n.holding+1 })
	defer n.locked(func() { n.holding-- })
	if hung {
		<-n.resume
	}
	return e.change(fua, func() { n.value = p[0] })
}

func (e *export) Trim(_ context.Context, off, n int64, fua bool) error {
	return e.change(fua, func() { e.node.changes = append(e.node.changes, [2]int64{off, n}) })
}

func (e *export) Zero(ctx context.Context, off, n int64, how nbd.ZeroMode) error {
	return e.Trim(ctx, off, n, how.FUA)
}

func (e *export) change(fua bool, apply func()) (err error) {
	n := e.node
	if !fua {
		n.t.Error("a change came without FUA")
	}
	n.locked(func() {
		err = n.failure
		if n.epoch != e.info.Route.Epoch {
			err = store.Errorf(store.KindMoved, "write", "the epoch is over")
		}
		if err == nil {
			apply()
		}
	})
	return err
}
