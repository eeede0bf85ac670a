package nfs

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/nfs/clients"
	"github.com/cairn-storage/cairn/fileapi/nfs/content"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
	"github.com/cairn-storage/cairn/fileapi/nfs/oncrpc"
	"github.com/cairn-storage/cairn/fileapi/qos"
	"github.com/cairn-storage/cairn/fileapi/traffic"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/store"
)

// Config is what a server needs.
type Config struct {
	Store  store.Relay
	Users  *iam.Service
	Audit  audit.Recorder // nil: mounts are not recorded
	Region string
	Key    [32]byte // the cluster's
	// Proxies are the load balancers, which send the PROXY protocol.
	Proxies []netip.Prefix
	// Admit, if not nil, can refuse a connection whatever the exports allow its address.
	Admit func(net.Conn) error
	// Traffic counts the bytes of each filesystem.
	Traffic    *traffic.Counter
	Tally      *served.Tally // may be nil
	Gate       *served.Gate  // may be nil
	Clock      func() time.Time
	Logger     *slog.Logger
	Registerer prometheus.Registerer // may be nil
}

// Server serves the clients of one listener.
type Server struct {
	cfg       Config
	owner     []byte // the server owner and scope, which are the same on all nodes
	guard     *guard.Guard
	handles   *export.Handles
	exports   *export.Table
	clients   *clients.Registry
	limits    *qos.Limits
	reader    *content.Reader
	compactor *content.Compactor
	metrics   *metrics
	tasks     *tasks
	rpc       *oncrpc.Server
}

// The RPC program.
const (
	program      = 100003
	majorVersion = 4
	minorVersion = 1
)

// Serve serves clients until [Server.Close]. It closes the listener then, or if it fails.
func Serve(l net.Listener, cfg Config) (*Server, error) {
	s := &Server{
		cfg: cfg, guard: guard.New(cfg.Store, cfg.Users, cfg.Region, cfg.Clock, cfg.Logger), handles: export.NewHandles(cfg.Key),
		limits: qos.New(cfg.Store, cfg.Logger), metrics: newMetrics(), tasks: newTasks(),
	}
	s.owner = fmt.Appendf(nil, "cairn-%.8x", sha256.Sum256(s.handles.Encode(export.Handle{})))
	s.exports = export.NewTable(export.Config{
		Files: catalog.New(cfg.Store, cfg.Logger), Guard: s.guard, Audit: cfg.Audit, Region: cfg.Region, Clock: cfg.Clock, Logger: cfg.Logger,
	})
	s.clients = clients.NewRegistry(cfg.Store, s.exports, cfg.Clock)
	s.reader = content.NewReader(cfg.Store)
	s.compactor = content.NewCompactor(cfg.Store, s.tasks.start)
	s.rpc = oncrpc.Serve(l, oncrpc.Config{
		Program: program, Version: majorVersion, Proxies: cfg.Proxies, Admit: s.admit, Known: s.known, Gate: cfg.Gate, Logger: cfg.Logger,
		NewShared:  func() any { return &connection{} },
		Procedures: []func(context.Context, *oncrpc.Call) error{s.null, s.compound},
	})
	if err := s.metrics.register(cfg.Registerer, s.rpc.Connections); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Close drops all connections. Their clients retransmit to other nodes, so nothing has to be drained.
func (s *Server) Close() error {
	err := s.rpc.Close()
	s.tasks.stop()
	s.limits.Close()
	return err
}

// admit applies [Config.Admit], and records a refusal.
func (s *Server) admit(ctx context.Context, socket net.Conn, peer netip.Addr) error {
	if s.cfg.Admit == nil {
		return nil
	}
	if err := s.cfg.Admit(socket); err != nil {
		return s.exports.RefuseConnection(ctx, peer, err)
	}
	return nil
}

// known reports whether a client may use any export. While that cannot be told, it may.
func (s *Server) known(ctx context.Context, client netip.Addr) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return !store.Is(s.exports.Admit(ctx, client), store.KindDenied)
}

// null is the health check of load balancers: a node that is cut off does not answer it.
func (s *Server) null(ctx context.Context, _ *oncrpc.Call) error {
	ctx, cancel := context.WithTimeout(ctx, cutOffTime)
	defer cancel()
	return withRetries(ctx, func() error { return s.clients.Probe(ctx) })
}

// tasks are the goroutines that outlive their requests.
type tasks struct {
	life    context.Context
	end     context.CancelFunc
	mu      sync.Mutex // orders start and stop
	running sync.WaitGroup
}

func newTasks() *tasks {
	life, end := context.WithCancel(context.Background())
	return &tasks{life: life, end: end}
}

func (t *tasks) start(f func(context.Context)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.life.Err() == nil {
		t.running.Go(func() { f(t.life) })
	}
}

func (t *tasks) stop() {
	t.mu.Lock()
	t.end()
	t.mu.Unlock()
	t.running.Wait()
}
