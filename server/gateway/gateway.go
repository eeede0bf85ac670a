// Package gateway serves AWS's services of a process at one address: the listener,
// its certificate, and the way to the service that a request is signed for. S3, to
// which unsigned requests go too, is package s3api; the others are given.
//
// [StartVolumes] serves volumes over NBD, at an address of their own, and makes the
// services that are about them.
//
// [Start] returns when the address is taken and requests are answered. [Server.Close]
// drains: running requests get their time, new connections are refused.
package gateway

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/quota"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/listen"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/internal/sockio"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/objectapi/notify/sinks"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/server/filebucket"
	"github.com/cairn-storage/cairn/store"
)

// Config is what a gateway needs.
type Config struct {
	Addr  string
	Cert  *Certificate // nil: plain HTTP
	Store store.Store
	IAM   *iam.Service
	Keys  *sse.Keys
	Audit audit.Recorder // of all services at the address; nil: none
	// Ready, if not nil, is given the way to S3 within the process before the first request comes.
	Ready       func(func(*iam.Identity) http.RoundTripper)
	Plain       bool // objects are encrypted only if that is asked for
	Targets     *targets.Registry
	Monitor     *Monitor // reports on buckets; may be nil
	Region      string
	AnyRegion   bool // requests may be signed for other regions too
	RejectV2    bool // see s3api.Config
	Proxies     forwarded.Proxies
	Limits      s3api.Limits
	TempDir     string // see s3api.Config
	Health      Health // nil: no health checks
	Domains     []string
	Tally       *served.Tally           // may be nil
	Browsers    http.Handler            // for people who open the address; may be nil
	Day         time.Duration           // of rules that count days; 24 hours if zero
	Classic     bool                    // new buckets have ACLs and no public access block
	RestoreTime time.Duration           // see s3api.Config
	Services    map[string]http.Handler // beside S3, by their names in a credential's scope
	Logger      *slog.Logger
	Registerer  prometheus.Registerer
}

// drainTime is what running requests get when the gateway closes.
const drainTime = 15 * time.Second

// unsent is how many bytes of a response may wait in the kernel for a slow client.
const unsent = 256 << 10

// Server is a running gateway.
type Server struct {
	gateway  *s3api.Gateway
	users    *iam.Service
	server   *http.Server
	listener net.Listener
	scheme   string
	served   chan error
}

// Start begins to serve.
func Start(cfg Config) (*Server, error) {
	l, err := net.Listen("tcp", cfg.Addr)
	if err != nil {
		return nil, fmt.Errorf("listen for S3 (--s3): %w; %s", err, listen.Advice(err))
	}
	files := quota.New(cfg.Store, cfg.IAM, clustertime.Now, cfg.Logger).Rows(s3api.Present(cfg.Store))
	mounts := guard.New(cfg.Store, cfg.IAM, cfg.Region, clustertime.Now, cfg.Logger)
	g, err := s3api.New(s3api.Config{
		Keys: cfg.Keys, Plain: cfg.Plain, Audit: cfg.Audit,
		Store: cfg.Store, IAM: cfg.IAM, Directories: filebucket.New(files, mounts), Region: cfg.Region, Domains: cfg.Domains,
		Day: cfg.Day, RestoreTime: cfg.RestoreTime, RejectV2: cfg.RejectV2, Limits: cfg.Limits,
		Logger: cfg.Logger, Registerer: cfg.Registerer, ClassicBuckets: cfg.Classic,
		Targets: cfg.Targets, Connect: sinks.Open, TempDir: cfg.TempDir, Tally: cfg.Tally,
	})
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	if cfg.Monitor != nil {
		cfg.Monitor.watch(g)
	}
	routes := &router{s3: g, others: cfg.Services, proxies: cfg.Proxies, health: cfg.Health, browsers: cfg.Browsers, namesBucket: g.NamesBucket}
	s := &Server{
		gateway: g, users: cfg.IAM, server: s3api.NewServer(routes, cfg.Logger), listener: l,
		scheme: "http", served: make(chan error, 1),
	}
	base := audit.With(context.Background(), cfg.Audit)
	if cfg.AnyRegion {
		base = sigv4.WithAnyRegion(base)
	}
	s.server.BaseContext = func(net.Listener) context.Context { return base }
	if cfg.Ready != nil {
		cfg.Ready(g.Transport)
	}
	l = sockio.Listener{Listener: l, Lenient: true, Unsent: unsent}
	l = sockio.CorkListener{Listener: l, Pool: s3api.CorkBuffers}
	if cfg.Cert != nil {
		s.scheme = "https"
		l = tls.NewListener(l, cfg.Cert.TLS())
	}
	go func() { s.served <- s.server.Serve(s3api.Guard(l)) }()
	return s, nil
}

// URL returns where clients reach the gateway.
func (s *Server) URL() string { return s.scheme + "://" + s.listener.Addr().String() }

// URLAt is [Server.URL] with a host in the place of a wildcard address.
func (s *Server) URLAt(host string) string {
	return s.scheme + "://" + dialable(s.listener.Addr().String(), host)
}

// Handler serves the gateway's APIs to signed requests from within the process. None may run
// when [Server.Close] is called.
func (s *Server) Handler() http.Handler {
	recorder := audit.From(s.server.BaseContext(s.listener))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.server.Handler.ServeHTTP(w, r.WithContext(audit.With(r.Context(), recorder)))
	})
}

// Lifecycle returns the worker of the buckets' lifecycle.
func (s *Server) Lifecycle() *lifecycle.Worker { return s.gateway.Lifecycle() }

// Close drains and stops. No request is answered with an error because of it: one that has
// been read is served, or loses its connection if it takes too long.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	err := s.server.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) { // a slow client does not make the stop a failure
		err = s.server.Close()
	}
	s.gateway.Close()
	if serr := <-s.served; !errors.Is(serr, http.ErrServerClosed) {
		err = errors.Join(err, serr)
	}
	return err
}
