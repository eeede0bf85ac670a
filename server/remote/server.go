package remote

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
	"golang.org/x/sync/semaphore"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/qos"
	"github.com/cairn-storage/cairn/fileapi/traffic"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/internal/listen"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/internal/sockio"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
)

// Config is what a server needs.
type Config struct {
	Tally  *served.Tally // may be nil
	Addr   string
	TLS    *tls.Config // the node's, of pki.Credentials
	Store  store.Relay
	Users  *iam.Service
	Keys   *kms.Service   // opens the data keys of encrypted filesystems
	Audit  audit.Recorder // is told of sign-ins; nil: nobody is
	Region string
	Key    [32]byte // the cluster's: sessions and receipts hold at every node
	Clock  func() time.Time
	Logger *slog.Logger
	// Proxies are believed about the address of a client.
	Proxies forwarded.Proxies
	// Standbys returns the addresses of some other nodes, the nearest first; nil: there are none.
	Standbys func(context.Context) []string
	// Registerer gets the server's metrics; nil: none.
	Registerer prometheus.Registerer
}

const (
	// sessionLife is how long a client may go on after the filesystem's key was disabled, or kept
	// from it.
	sessionLife = 5 * time.Minute
	// callTime bounds what a call may take once it has arrived.
	callTime = 2 * time.Minute
	// drainTime is what running calls get when the server closes.
	drainTime = 5 * time.Second

	maxHTTPHeader = 8<<10 + iam.MaxToken

	// maxDownloads bounds the memory of the blobs that are on their way to clients, in bytes.
	maxDownloads = 16 * store.MaxBlob
)

// Server serves clients at an address of its own.
type Server struct {
	// Traffic is what mounts have moved through this server.
	Traffic traffic.Counter

	cfg       Config
	seals     seals
	signers   *sigv4.Authenticator
	guard     *guard.Guard
	limits    *qos.Limits
	reviews   reviews
	recorded  recorded
	owners    owners
	readings  readings
	reaping   reaping
	uploads   *intake.Pool
	downloads *semaphore.Weighted
	metrics   *metrics

	http     *http.Server
	listener net.Listener
	served   chan error
	local    *localListener
}

// Start begins to serve: when it returns, the address is taken.
func Start(cfg Config) (*Server, error) {
	l, err := net.Listen("tcp", cfg.Addr)
	if err != nil {
		return nil, fmt.Errorf("listen for filesystem clients (--files): %w; %s", err, listen.Advice(err))
	}
	s := newServer(cfg)
	if err := s.metrics.register(cfg.Registerer); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	s.listener, s.served = l, make(chan error, 1)
	tc := &tls.Config{GetCertificate: cfg.TLS.GetCertificate, MinVersion: cfg.TLS.MinVersion, NextProtos: []string{"http/1.1"}}
	go func() {
		s.served <- s.http.Serve(tls.NewListener(sockio.CorkListener{Listener: sockio.Listener{Listener: l}, Pool: protocol.CorkBuffers}, tc))
	}()
	s.local = newLocalListener()
	go func() { _ = s.http.Serve(tls.NewListener(s.local, tc)) }() // it ends only with the server
	return s, nil
}

func newServer(cfg Config) *Server {
	s := &Server{
		cfg: cfg, seals: newSeals(cfg.Key), signers: sigv4.NewAuthenticator(cfg.Users, cfg.Region, protocol.Service),
		uploads: intake.Payloads, downloads: semaphore.NewWeighted(maxDownloads),
		guard: guard.New(cfg.Store, cfg.Users, cfg.Region, cfg.Clock, cfg.Logger), limits: qos.New(cfg.Store, cfg.Logger), metrics: newMetrics(),
	}
	s.owners.find, s.reaping.rows, s.reaping.by = cfg.Store.Owner, cfg.Store, map[store.NS]*sharedReap{}
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	s.http = &http.Server{
		Handler: cfg.Proxies.Handler(s.routes()), Protocols: protocols, MaxHeaderBytes: maxHTTPHeader,
		ReadHeaderTimeout: protocol.HeaderTime, IdleTimeout: protocol.IdleTime, ConnContext: withConn,
		ErrorLog: slog.NewLogLogger(cfg.Logger.Handler(), slog.LevelDebug), // strangers can write into it
	}
	return s
}

// Addr returns where the server listens.
func (s *Server) Addr() string { return s.listener.Addr().String() }

// Close lets running calls end, for 5 seconds at most, and stops. Clients go on at
// other nodes, those at once whose calls wait for throughput.
func (s *Server) Close() error {
	s.limits.Close()
	ctx, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	err := s.http.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) { // a slow client is no failure of ours
		err = s.http.Close()
	}
	s.readings.close()
	if serr := <-s.served; !errors.Is(serr, http.ErrServerClosed) {
		err = errors.Join(err, serr)
	}
	return err
}

// routes are all that a client can ask for. None of the calls names a namespace:
// it is the session's.
func (s *Server) routes() http.Handler {
	m := http.NewServeMux()
	ended := s.metrics.counted(protocol.PathSession)
	m.HandleFunc("POST "+protocol.PathSession, func(w http.ResponseWriter, r *http.Request) {
		s.answer(w, r, ended, s.signIn)
	})
	for path, serve := range map[string]func(context.Context, *call, *session) error{
		protocol.PathDo: s.do, protocol.PathAsk: s.ask, protocol.PathPut: s.put, protocol.PathGet: s.get, protocol.PathName: s.name, protocol.PathReading: s.reading,
		protocol.PathStandbys: s.standbys,
	} {
		ended := s.metrics.counted(path)
		m.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
			s.answer(w, r, ended, func(ctx context.Context, c *call) error {
				v, err := s.admit(ctx, c)
				if err != nil {
					return err
				}
				served.About(ctx, v.Filesystem, path == protocol.PathDo || path == protocol.PathPut)
				return serve(ctx, c, v)
			})
		})
	}
	return m
}

// answer runs a call and answers with its error, if it has one.
func (s *Server) answer(w http.ResponseWriter, r *http.Request, ended func(time.Time, error), serve func(context.Context, *call) error) {
	ctx, cancel := context.WithTimeout(r.Context(), callTime)
	defer cancel()
	began, c := time.Now(), newCall(w, r)
	ctx, counted := s.cfg.Tally.Begin(ctx, served.Subject{Kind: store.KindFile})
	defer c.claim.Release()
	err := serve(ctx, c)
	counted.End(err)
	if err != nil {
		c.fail(err)
	}
	if !c.waits {
		ended(began, err)
	}
}
