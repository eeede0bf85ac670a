package admin

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/api/cloudtrail"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/listen"
	"github.com/cairn-storage/cairn/internal/localuser"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/server/inspect"
	"github.com/cairn-storage/cairn/store"
)

// Cell is what dev mode can do to its nodes; package local implements it.
type Cell interface {
	Kill(node string) error
	Start(node string) error
	Zone(zone string) ([]string, error)
}

// Config is what the server needs.
type Config struct {
	Addr string
	Dir  string // for admin.json and admin-token
	// TLS serves the connections that begin with a handshake; nil: there are none.
	TLS     *tls.Config
	Proxies forwarded.Proxies
	Region  string
	// Nodes returns the nodes of the process that are ready, the one to ask
	// first.
	Nodes func() []*node.Node
	// Identity says which cluster they belong to, also while none is ready.
	Identity func() client.ClusterIdentity
	// Day is how long a day lasts for the minimums of storage classes; 24 hours if zero.
	Day time.Duration
	// Cell is nil but in dev mode.
	Cell Cell
	// LocalUsers need no credentials in dev mode on a loopback address.
	LocalUsers localuser.Users
	IAM        *iam.Service
	Keys       *kms.Service
	Targets    *targets.Registry
	Probe      targets.Probe
	// BucketKeys are those of S3's buckets.
	BucketKeys *sse.Keys
	RootKeys   []rootkey.Key // the configured ones, without the derived key
	Gatherer   prometheus.Gatherer
	Logger     *slog.Logger
	Retries    store.Retries // may be nil
	Inspector  *inspect.Inspector
	Console    Console // may be nil
}

// Server is a running server.
type Server struct {
	cfg       Config
	auth      *authenticator
	tokenKeys *tokenKeys
	cache     surveyCache
	listener  net.Listener
	server    *http.Server
	served    chan error
	current   atomic.Pointer[api]
	announced client.ServerInfo // the content of admin.json
}

// api is the routes for one set of [Services]. It never changes.
type api struct {
	http.Handler
	audit *cloudtrail.Service
}

const drainTime = 5 * time.Second

// Start takes the address, writes admin.json and begins to serve.
func Start(cfg Config) (*Server, error) {
	l, err := net.Listen("tcp", cfg.Addr)
	if err != nil {
		return nil, fmt.Errorf("listen for the admin API (--admin): %w; %s", err, listen.Advice(err))
	}
	name, err := tokenOwner(cfg.Dir)
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	token, err := ensureToken(filepath.Join(cfg.Dir, "admin-token"))
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	s := &Server{
		cfg: cfg, listener: l, served: make(chan error, 1),
		auth:      newAuthenticator(&cfg, token, cfg.Cell != nil && isLoopback(l.Addr())),
		tokenKeys: startTokenKeys(name, token, cfg.IAM, cfg.Retries),
	}
	if err := s.Rebuild(Services{}); err != nil {
		s.tokenKeys.close()
		return nil, errors.Join(err, l.Close())
	}
	current := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.current.Load().ServeHTTP(w, r) })
	s.server = &http.Server{
		BaseContext: func(net.Listener) context.Context { return kms.AsCluster(context.Background()) },
		Handler:     withConsole(cfg.Console, cfg.Proxies.Handler(current)), ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute,
		ErrorLog: slog.NewLogLogger(cfg.Logger.Handler(), slog.LevelWarn),
	}
	if s.auth.open {
		s.server.ConnContext = noteLocalUser(cfg.LocalUsers)
	}
	if cfg.TLS != nil {
		l = newDualListener(l, cfg.TLS)
	}
	go func() { s.served <- s.server.Serve(l) }()
	return s, nil
}

// URL returns where programs on this host reach the server.
func (s *Server) URL() string { return "http://" + s.listener.Addr().String() }

// Open reports whether [Config.LocalUsers] need no credentials, as in the API of a dev cluster on loopback.
func (s *Server) Open() bool { return s.auth.open }

// Close ends the server.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	err := s.server.Shutdown(ctx)
	if err != nil { // a long profile, say: it is cut off
		err = s.server.Close()
	}
	s.cache.stop()
	s.tokenKeys.close()
	if serr := <-s.served; !errors.Is(serr, http.ErrServerClosed) {
		err = errors.Join(err, serr)
	}
	return errors.Join(err, os.Remove(filepath.Join(s.cfg.Dir, client.ServerInfoFile)))
}

// Rebuild replaces all handlers by new ones for the services that are running, and writes their
// addresses to admin.json. Requests in progress keep their handlers. Calls must not overlap.
func (s *Server) Rebuild(running Services) error {
	s.current.Store(&api{s.audited(s.routes(running)), running.Audit})
	info := client.ServerInfo{URL: s.URL(), Token: s.auth.token, NBD: running.NBD, PID: os.Getpid()}
	if running.S3 != nil {
		info.S3 = running.S3.URL()
	}
	if info == s.announced {
		return nil
	}
	b, err := json.Marshal(info)
	if err != nil {
		return err
	}
	if err := durable.WriteFile(filepath.Join(s.cfg.Dir, client.ServerInfoFile), append(b, '\n'), 0o600); err != nil {
		return err
	}
	s.announced = info
	return nil
}
