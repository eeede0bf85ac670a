package s3api

import (
	"context"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/trace"
	"golang.org/x/sync/semaphore"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/objectapi/accesslog"
	"github.com/cairn-storage/cairn/objectapi/batch"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/jobs"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/quota"
	"github.com/cairn-storage/cairn/objectapi/replication"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/objectapi/usage"
	"github.com/cairn-storage/cairn/store"
)

// service is the name in the credential scope of requests to this gateway.
const service = "s3"

// Gateway serves S3. Make one with [New]; its methods may be called
// concurrently.
type Gateway struct {
	tally    *served.Tally
	store    store.Store
	buckets  *bucket.Registry
	objects  *machine.Client
	keys     *sse.Keys
	plain    bool
	iam      *iam.Service
	dirs     Directories
	auth     *sigv4.Authenticator
	classic  bool // [Config.ClassicBuckets]
	region   string
	acceptV2 bool
	hosts    hosts
	day      time.Duration
	limits   Limits
	hasher   *checksum.Hasher
	now      func() time.Time

	// keepAliveAfter is how long an operation may take before its answer begins
	// with white space, so that neither client nor proxy gives up.
	keepAliveAfter time.Duration
	// retryAfter is the first wait of patiently.
	retryAfter time.Duration

	quotas    *quota.Keeper
	uploads   *budget
	encoding  *semaphore.Weighted // bytes of uploads that have an encrypted copy and parity
	downloads *budget
	selects   *budget
	lists     *listRoom
	inFlight  atomic.Int64
	strangers atomic.Int64 // of those in flight, the anonymous ones
	discards  atomic.Int64 // refused requests whose bodies are still read
	draining  atomic.Bool

	audit     audit.Recorder // may be nil
	accessLog *accesslog.Log
	observer  *observer
	tracer    trace.Tracer

	// Background work. stop ends it; running counts it and the requests.
	jobs       *jobs.Runner
	lifecycle  *lifecycle.Worker
	notifier   *notify.Notifier
	replicator *replication.Job
	batch      *batch.Worker
	drains     chan drain
	stop       context.CancelFunc
	running    parallel.Group
}

// New returns a gateway. Call Close when no more requests come.
func New(cfg Config) (*Gateway, error) {
	cfg.setDefaults()
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	buckets := bucket.NewRegistry(cfg.Store)
	buckets.Room = settingsRoom(cfg.IAM)
	observer, err := newObserver(cfg.Logger, cfg.Registerer, buckets)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	g := &Gateway{
		store:    cfg.Store,
		buckets:  buckets,
		objects:  machine.NewClient(present{cfg.Store}),
		keys:     cfg.Keys,
		plain:    cfg.Plain,
		iam:      cfg.IAM,
		audit:    cfg.Audit,
		dirs:     cfg.Directories,
		classic:  cfg.ClassicBuckets,
		auth:     sigv4.NewAuthenticator(cfg.IAM, cfg.Region, service),
		region:   cfg.Region,
		acceptV2: !cfg.RejectV2,
		hosts:    hosts{cfg.Domains, cfg.Region},
		day:      cfg.Day,
		limits:   cfg.Limits,
		hasher:   checksum.NewHasher(),
		now:      cfg.Now,

		keepAliveAfter: 10 * time.Second,
		retryAfter:     500 * time.Millisecond,
		uploads:        newBudget(cfg.Limits.UploadMemory),
		encoding:       semaphore.NewWeighted(max(cfg.Limits.UploadMemory/4, 4*store.MaxBlob)),
		downloads:      newBudget(cfg.Limits.DownloadMemory),
		selects:        newBudget(cfg.Limits.SelectMemory),
		lists:          newListRoom(cfg.TempDir),
		tally:          cfg.Tally,
		observer:       observer,
		tracer:         otel.Tracer("cairn/objectapi"),
		drains:         make(chan drain, queuedDrains),
		stop:           stop,
	}
	g.quotas = quota.New((&usage.Accounts{Buckets: buckets, Objects: g.objects}).Counted)
	g.accessLog = accesslog.Start(accesslog.Options{Transport: g.Transport, Region: cfg.Region, Now: cfg.Now, Logger: cfg.Logger, Lines: observer.logLines})
	g.jobs = jobs.Start(jobs.Config{Jobs: cfg.Store, Buckets: g.buckets, Rows: g.objects, Now: cfg.Now, Logger: cfg.Logger})
	g.startEvents(&cfg)
	g.startInventories()
	g.jobs.Add(g.rewrapJob())
	g.startLifecycle(&cfg)
	g.jobs.Scheduler.Add(g.sweepJob(), g.deletionJob())
	g.startCopiers(&cfg)
	g.running.Begin()
	go g.runDrains(ctx)
	return g, nil
}

// Drain makes the gateway answer further requests with 503 and ask their
// clients to reconnect elsewhere. Requests that run go on.
func (g *Gateway) Drain() { g.draining.Store(true) }

// Close ends background work and returns when it and all requests have ended.
// The http.Server should have been shut down before.
func (g *Gateway) Close() {
	g.Drain()
	g.jobs.Close()
	g.lifecycle.Close()
	g.accessLog.Close()
	g.stop()
	g.running.Wait()
	g.quotas.Close()
	g.hasher.Close()
	g.observer.close()
}
