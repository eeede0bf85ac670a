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
	"golang.org/x/time/rate"

	"github.com/cairn-storage/cairn/account/api/cloudtrail"
	"github.com/cairn-storage/cairn/account/api/iamapi"
	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/ec2"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/recent"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/server/inspect"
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
	// TLS serves the connections that begin with a handshake; nil: there are none. AllowHTTP lets
	// other hosts send the node's token without one.
	TLS       *tls.Config
	AllowHTTP bool
	Proxies   forwarded.Proxies
	Region    string
	// Nodes returns the nodes of the process that are ready, the one to ask
	// first.
	Nodes func() []*node.Node
	// Day is how long a day lasts for the minimums of storage classes; 24 hours if zero.
	Day time.Duration
	// Cell is nil but in dev mode.
	Cell    Cell
	IAM     *iam.Service
	Keys    *kms.Service
	Targets *targets.Registry
	Probe   targets.Probe
	// BucketKeys are those of S3's buckets.
	BucketKeys *sse.Keys
	RootKeys   []rootkey.Key // the configured ones, without the derived key
	Gatherer   prometheus.Gatherer
	Logger     *slog.Logger
	Inspector  *inspect.Inspector
	Console    Console // may be nil
}

// Server is a running server.
type Server struct {
	cfg       Config
	token     string
	tokenKeys *tokenKeys
	open      bool // clients on this host need no token
	listener  net.Listener
	server    *http.Server
	served    chan error
	block     atomic.Pointer[volumes] // nil until there are some
	files     atomic.Pointer[gateway.Files]
	losses    lossScanner
	sizes     lossScanner // see statusOf

	lastStatus recent.Value[any]

	signatures *sigv4.Authenticator
	lastPlain  atomic.Pointer[plainUse]
	plainLog   rate.Sometimes

	audit     atomic.Pointer[cloudtrail.Service]
	s3        atomic.Pointer[gateway.Server]
	entities  atomic.Pointer[iamapi.API] // set before s3
	lifecycle atomic.Pointer[lifecycle.Worker]
	analyzer  atomic.Pointer[analyzer.Analyzer]
	metrics   atomic.Pointer[metric.DB]
}

// volumes are the volumes that the process serves.
type volumes struct {
	*control.Service
	nbd     string   // where clients find them; empty: nowhere
	secured *ec2.NBD // nil: their connections are not encrypted
}

// ServeVolumes lets the API offer volumes, and tell where clients find them over NBD,
// if they do, and whether with TLS. They need a quorum, which the rest does not.
func (s *Server) ServeVolumes(v *control.Service, nbd string, secured *ec2.NBD) {
	s.block.Store(&volumes{v, nbd, secured})
}

const drainTime = 5 * time.Second

// Start takes the address, writes admin.json and begins to serve.
func Start(cfg Config) (*Server, error) {
	l, err := net.Listen("tcp", cfg.Addr)
	if err != nil {
		return nil, fmt.Errorf("listen for the admin API: %w (is another cairn running? choose an address with --admin)", err)
	}
	s := &Server{cfg: cfg, listener: l, served: make(chan error, 1)}
	s.signatures, s.plainLog.Interval = sigv4.NewAuthenticator(cfg.IAM, cfg.Region, audit.Admin), time.Hour
	s.signatures.Global = true
	s.open = cfg.Cell != nil && isLoopback(l.Addr())
	name, err := tokenOwner(cfg.Dir)
	if err == nil {
		s.token, err = ensureToken(filepath.Join(cfg.Dir, "admin-token"))
	}
	if err == nil {
		err = s.Announce("")
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	s.tokenKeys = startTokenKeys(name, s.token, cfg.IAM, cfg.Logger)
	s.server = &http.Server{
		BaseContext: func(net.Listener) context.Context { return kms.AsCluster(context.Background()) },
		Handler:     s.withConsole(cfg.Proxies.Handler(s.audited(s.routes()))), ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute,
		ErrorLog: slog.NewLogLogger(cfg.Logger.Handler(), slog.LevelWarn),
	}
	if cfg.AllowHTTP && !isLoopback(l.Addr()) {
		cfg.Logger.Warn("the admin API accepts its token over plain HTTP from other hosts", "admin", cfg.Addr,
			"next", "change its clients to https, then set admin_http: deny")
	}
	if cfg.TLS != nil {
		l = newDualListener(l, cfg.TLS)
	}
	go func() { s.served <- s.server.Serve(l) }()
	return s, nil
}

// URL returns where programs on this host reach the server.
func (s *Server) URL() string { return "http://" + s.listener.Addr().String() }

// Close ends the server.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	err := s.server.Shutdown(ctx)
	if err != nil { // a long profile, say: it is cut off
		err = s.server.Close()
	}
	s.lastStatus.Stop()
	s.losses.stop()
	s.sizes.stop()
	s.tokenKeys.close()
	if serr := <-s.served; !errors.Is(serr, http.ErrServerClosed) {
		err = errors.Join(err, serr)
	}
	return errors.Join(err, os.Remove(filepath.Join(s.cfg.Dir, client.ServerInfoFile)))
}

// Announce writes admin.json, with the address of S3 once that is served, and that of
// volumes after [Server.ServeVolumes].
func (s *Server) Announce(s3 string) error {
	a := client.ServerInfo{URL: s.URL(), Token: s.token, S3: s3, PID: os.Getpid()}
	if v := s.block.Load(); v != nil {
		a.NBD = v.nbd
	}
	b, err := json.Marshal(a)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(s.cfg.Dir, client.ServerInfoFile), append(b, '\n'), 0o600)
}
