package cloudtrail

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/audit/history"
	"github.com/cairn-storage/cairn/account/audit/trail"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// Name is the service's in a credential's scope.
const Name = "cloudtrail"

const tableName = "audit"

// Config is what a service needs.
type Config struct {
	Store      store.Store
	IAM        *iam.Service
	Keys       *kms.Service
	Region     string
	Now        func() time.Time // nil: the cluster time
	Logger     *slog.Logger
	Requests   *slog.Logger          // for the line of each request
	Registerer prometheus.Registerer // nil: no metrics
}

// Service records, keeps and delivers. Its methods may be called concurrently.
type Service struct {
	cfg     Config
	gate    *access.Gate
	table   *table.Table
	writer  *history.Writer
	rations history.Rations
	trails  *trail.Registry
	metrics *metrics

	cluster   atomic.Pointer[string]          // the number of the account root, once it is known
	deliverer atomic.Pointer[trail.Deliverer] // nil until there is a way to S3

	jobs    *schedule.Scheduler // nil without background work
	stop    context.CancelFunc
	running sync.WaitGroup
}

// startTime bounds the first reading of the trails.
const startTime = 5 * time.Second

// Start returns a service that records. Close it.
func Start(cfg Config) (*Service, error) {
	s, err := open(cfg)
	if err != nil {
		return nil, err
	}
	life, stop := context.WithCancel(context.Background())
	s.stop = stop
	first, cancel := context.WithTimeout(life, startTime)
	defer cancel()
	_ = s.trails.Refresh(first) // the next round tries again, and says why if it fails too
	s.running.Go(func() { s.refresh(life) })
	s.jobs = schedule.Start(cfg.Store, s.cfg.Now, cfg.Logger)
	s.running.Go(func() { s.jobs.Serve(life, schedule.Periodic("audit-expiry", expireEvery, s.expire)) })
	return s, nil
}

// open returns a service without its background work.
func open(cfg Config) (s *Service, err error) {
	if cfg.Now == nil {
		cfg.Now = clustertime.Now
	}
	s = &Service{cfg: cfg, table: table.Open(cfg.Store, tableName), trails: trail.NewRegistry(cfg.Store), stop: func() {}}
	s.writer = history.NewWriter(s.table, cfg.Logger)
	s.writer.Retries = cfg.Store.Retries()
	s.metrics = newMetrics(s.writer)
	s.gate, err = access.New(access.Config{Service: Name, IAM: cfg.IAM, Region: cfg.Region, Logger: cfg.Requests, Registerer: cfg.Registerer})
	if err == nil && cfg.Registerer != nil {
		err = cfg.Registerer.Register(s.metrics)
	}
	return s, err
}

// DeliverBy gives trails their way to S3. It comes before the API is served. A process without one
// records for trails, and others deliver.
func (s *Service) DeliverBy(transport func(*iam.Identity) http.RoundTripper) {
	s.deliverer.Store(&trail.Deliverer{
		Registry: s.trails, Table: s.table, Sealer: sealer{s.cfg.Keys}, Transport: transport,
		Region: s.cfg.Region, Now: s.cfg.Now, Objects: s.metrics.deliveries,
	})
	if s.jobs != nil {
		s.jobs.Add(s.deliveryJob())
	}
}

// StopWork ends the background work, so that the way to S3 is not needed any more. Calls are still recorded.
func (s *Service) StopWork() {
	s.stop()
	s.running.Wait()
}

// Close ends the background work and writes the records that wait.
func (s *Service) Close() {
	s.StopWork()
	s.writer.Close()
	s.gate.Close()
	if s.cfg.Registerer != nil {
		s.cfg.Registerer.Unregister(s.metrics)
	}
}

// Search returns a page of the history of an account's number; see [history.Search]. It has the calls
// that this process has answered before.
func (s *Service) Search(ctx context.Context, account string, f history.Filter, next string, limit int) (history.Page, error) {
	s.writer.Sync(account)
	return history.Search(ctx, s.table, account, f, next, limit, s.cfg.Now())
}

// sealer seals under the key that the cluster has for its own secrets.
type sealer struct{ keys *kms.Service }

var sealedFor = kms.Use{Context: kms.Context{"aws:cloudtrail": "signing-key"}}

func (s sealer) Seal(ctx context.Context, secret []byte) ([]byte, error) {
	ctx = kms.AsCluster(ctx)
	id, err := s.keys.Resolve(ctx, "", kms.Targets)
	if err != nil {
		return nil, err
	}
	return s.keys.Encrypt(ctx, id, secret, sealedFor)
}

func (s sealer) Open(ctx context.Context, sealed []byte) ([]byte, error) {
	return s.keys.Decrypt(kms.AsCluster(ctx), sealed, sealedFor)
}
