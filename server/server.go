package server

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/api/cloudtrail"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/internal/localuser"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/server/admin"
	"github.com/cairn-storage/cairn/server/console"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/server/inspect"
	"github.com/cairn-storage/cairn/server/keyguard"
	"github.com/cairn-storage/cairn/server/offsite"
	"github.com/cairn-storage/cairn/server/olddata"
	"github.com/cairn-storage/cairn/store"
)

// CredentialsFile is the file in the node's directory that holds the root account's
// access key, in the format of AWS's shared credentials file.
const CredentialsFile = "credentials"

// ErrNoNode is returned by [Start] if [Config.Nodes] returns no node.
var ErrNoNode = errors.New("no node is running")

// Server is the running services of one process. Its fields do not change after [Start].
type Server struct {
	cfg  Config
	node *node.Node

	// Shared by the services; nothing to stop.
	guard      *egress.Guard
	proxies    forwarded.Proxies
	localUsers localuser.Users
	iam        *iam.Service
	kms        *kms.Service
	bucketKeys *sse.Keys
	targets    *targets.Registry
	metrics    *prometheus.Registry
	certs      map[string]*gateway.Certificate // of the operator, by listener
	checks     checks

	// In start order; nil if disabled or not started.
	stopSavingIAM func()
	stopMigrating func()
	stopWatching  func()
	rootKeys      *keyguard.Guard
	inspector     *inspect.Inspector
	console       *console.Console
	admin         *admin.Server
	audit         *cloudtrail.Service
	volumes       *gateway.Volumes
	files         *gateway.Files
	monitor       *gateway.Monitor
	identity      *gateway.Identity
	s3            *gateway.Server
	offsite       *offsite.Service
}

// Start starts all services and returns when they accept requests. ctx bounds only the
// start: the services run until [Server.Close]. If Start fails, it has stopped everything
// that it started.
func Start(ctx context.Context, cfg Config) (*Server, error) {
	nodes := cfg.Nodes()
	if len(nodes) == 0 {
		return nil, ErrNoNode
	}
	guard, err := egress.New(cfg.Settings.EgressAllow)
	if err != nil {
		return nil, err
	}
	proxies, err := forwarded.Parse(cfg.Settings.TrustedProxies)
	if err != nil {
		return nil, err
	}
	localUsers, err := localuser.Parse(cfg.Settings.LocalUsers)
	if err != nil {
		return nil, err
	}
	s := &Server{cfg: cfg, node: nodes[0], guard: guard, proxies: proxies, localUsers: localUsers, metrics: prometheus.NewRegistry(), checks: checks{nodes: cfg.Nodes, tally: served.NewTally()}}
	intake.SetMemory(cfg.Settings.Budgets().Bodies)
	s.certs = map[string]*gateway.Certificate{}
	key := s.node.ClusterKey()
	s.iam = iam.New(cfg.Names, key)
	s.iam.SignWith(s.node.SigningKey())
	s.iam.Sync = s.syncNames
	s.iam.Generation = s.keyGeneration
	s.stopSavingIAM = s.keepSavingIAM()
	s.rootKeys = s.guardRootKeys()
	s.kms = kms.New(cfg.Names, key, s.rootKeys.Ring()...)
	s.bucketKeys = sse.New(cfg.Names, key, s.rootKeys.Ring()...)
	s.kms.Generation = s.keyGeneration
	s.kms.MayDestroy = s.mayDestroyKeys
	s.bucketKeys.Follow(s.keyGeneration, s.atRoot((*root.Client).WaitReplicated))
	s.bucketKeys.FollowRunning(s.atRoot((*root.Client).WaitReplicatedToRunning))
	s.targets = targets.New(cfg.Names, s.kms, guard)
	if err := s.start(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Server) start(ctx context.Context) error {
	s.node.AddToReport(s.reportRootKeys) // before any node joins through this one
	if err := s.startAdmin(); err != nil {
		return err
	}
	if err := s.emit(AdminStarted); err != nil {
		return err
	}
	if s.cfg.WaitReady != nil {
		if err := s.cfg.WaitReady(ctx); err != nil {
			return err
		}
	}
	if err := s.awaitRestore(ctx); err != nil {
		return err
	}
	if err := s.rootKeys.Admit(ctx); err != nil {
		return err
	}
	if s.cfg.Founder {
		err := s.onceAvailable(ctx, func(ctx context.Context) error {
			_, _, err := s.RootCredentials(ctx)
			return err
		})
		if err != nil {
			return fmt.Errorf("access key of the root account: %w", err)
		}
	}
	s.migrate(ctx)
	// The audit log precedes everything that it records, monitoring follows the services
	// that it reports on, and the S3 listener carries the APIs of all the others.
	startAudit := func() error { return s.startAudit(ctx) }
	for _, start := range []func() error{startAudit, s.startVolumes, s.startFiles, s.startMonitor, s.startS3, s.startOffsite} {
		if err := start(); err != nil {
			return err
		}
		if err := s.rebuildAdmin(); err != nil {
			return err
		}
	}
	if s.cfg.Founder {
		if err := s.onceAvailable(ctx, s.CreateBuckets); err != nil {
			return err
		}
	}
	s.watchServing()
	s.node.AddToReport(s.report)
	return s.emit(Ready)
}

// watchServing has clients bypass this process while it cannot serve them.
func (s *Server) watchServing() {
	s.metrics.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "cairn_client_failures_total", Help: "Reads and writes of clients, on all interfaces, that failed for the cluster's own reasons.",
	}, func() float64 { return float64(s.checks.tally.Failures()) }))
	life, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watching.Go(func() { s.checks.watchServing(life, s.cfg.Logger) })
	s.stopWatching = func() {
		cancel()
		watching.Wait()
	}
}

// migrationWait is how long the start waits for the migration of old data.
const migrationWait = 10 * time.Second

// migrate migrates old data. If that takes long, as without a quorum, it goes on while the services run.
func (s *Server) migrate(ctx context.Context) {
	cfg := olddata.Config{
		EachName: s.node.Root().View().EachName, Files: catalog.New(s.cfg.Engine.Store(), s.cfg.Logger),
		IAM: s.iam, Region: s.cfg.Settings.Region, Logger: s.cfg.Logger,
	}
	life, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	s.stopMigrating = func() {
		cancel()
		<-done
	}
	go func() {
		defer close(done)
		olddata.Migrate(life, cfg)
	}()
	select {
	case <-done:
	case <-ctx.Done():
	case <-time.After(migrationWait):
	}
}

// onceAvailable repeats a step of the start while the metadata is unavailable. After a power loss the
// nodes return one by one, and a node that exits meanwhile may be the one that the quorum lacks.
func (s *Server) onceAvailable(ctx context.Context, step func(context.Context) error) error {
	backoff := retry.Exponential(100*time.Millisecond, 5*time.Second)
	for {
		err := step(ctx)
		if !store.Is(err, store.KindUnavailable) && !store.Is(err, store.KindTimeout) {
			return err
		}
		s.cfg.Logger.Warn("waiting for the metadata before serving clients", "cause", err)
		if err := backoff.Wait(ctx); err != nil {
			return err
		}
	}
}

func (s *Server) emit(e Event) error {
	if s.cfg.OnEvent == nil {
		return nil
	}
	return s.cfg.OnEvent(e, s.Addresses())
}

// Addresses returns where the services listen.
func (s *Server) Addresses() (a Addresses) {
	if s.admin != nil {
		a.Admin = s.admin.URL()
		a.Console = s.console.URL(a.Admin, s.advertisedHost())
	}
	if s.volumes != nil {
		a.NBD = s.volumes.Addr()
	}
	if s.files != nil {
		a.Files = s.files.Addr()
		a.NFS = s.files.NFS.Addr
	}
	if s.s3 != nil {
		a.S3 = s.s3.URLAt(s.advertisedHost())
	}
	return a
}

// RootCredentials returns the access key in [CredentialsFile]. If the file does not exist,
// it creates a key for the root account, writes the file durably and reports created. With
// [Config.RootAccess] it installs that key instead.
func (s *Server) RootCredentials(ctx context.Context) (c gateway.Credentials, created bool, err error) {
	path := filepath.Join(s.cfg.Settings.Dir, CredentialsFile)
	if s.cfg.RootAccess == (gateway.Credentials{}) {
		return gateway.RootKeys(ctx, s.iam, path)
	}
	former, err := s.cfg.RootAccess.Install(ctx, s.iam, path)
	if former != "" {
		s.cfg.Logger.Warn("the root account has a new access key; its former one works until `cairn iam key remove`", "former", former)
	}
	return s.cfg.RootAccess, false, err
}

// CreateBuckets creates those buckets of the settings that do not exist. The root account must.
func (s *Server) CreateBuckets(ctx context.Context) error {
	for _, name := range s.cfg.Settings.Buckets {
		if s.s3 == nil {
			return errors.New("the setting bucket needs the setting s3")
		}
		// A restart without a quorum must not wait for one.
		if _, err := s.cfg.Names.Lookup(ctx, store.NameBucket, name); err == nil {
			continue
		}
		if err := s.s3.CreateBucket(ctx, iam.RootAccount, name); err != nil {
			return err
		}
	}
	return nil
}

// ReloadCertificates reads the operator's certificates from their files again, and returns
// how many are configured. A certificate that fails to load stays as it was, and does not
// hold up the other.
func (s *Server) ReloadCertificates() (int, error) {
	var errs []error
	for _, cert := range s.certs {
		errs = append(errs, cert.Reload())
	}
	return len(s.certs), errors.Join(errs...)
}

// Close hands the volumes over to other nodes, lets running requests finish and stops all
// services. Call it once, while the engine is still running.
func (s *Server) Close() error {
	var errs []error
	if s.stopWatching != nil {
		s.stopWatching()
	}
	if s.offsite != nil {
		s.offsite.Close()
	}
	if s.volumes != nil {
		s.volumes.HandOver() // first, because draining S3 can take long
	}
	if s.audit != nil {
		// Log delivery uses S3 and must stop now; recording goes on until the end.
		s.audit.StopWork()
		defer s.audit.Close()
	}
	if s.console != nil {
		s.console.StopAWS()
	}
	if s.s3 != nil {
		errs = append(errs, s.s3.Close())
	}
	if s.identity != nil {
		s.identity.Close()
	}
	if s.files != nil {
		errs = append(errs, s.files.Close())
	}
	if s.volumes != nil {
		errs = append(errs, s.volumes.Close())
	}
	if s.monitor != nil {
		s.monitor.Close()
	}
	if s.admin != nil {
		errs = append(errs, s.admin.Close())
	}
	if s.stopMigrating != nil {
		s.stopMigrating()
	}
	s.rootKeys.Close()
	s.stopSavingIAM()
	return errors.Join(errs...)
}
