package monitor

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor/alarm"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// Config is what a service needs.
type Config struct {
	Store      store.Store
	IAM        *iam.Service
	Targets    alarm.Targets
	Surveys    []Survey
	Region     string
	Now        func() time.Time
	Logger     *slog.Logger
	Registerer prometheus.Registerer // nil: no metrics
}

// Service is the metrics and alarms of a cluster, as one process has them.
type Service struct {
	Metrics *metric.DB
	Alarms  *alarm.Book

	cfg          Config
	cursors      *table.Table
	jobs         []*job
	points, runs *prometheus.CounterVec

	mu       sync.Mutex
	sources  []Source
	measured []measurement // for the next report

	reports   []*metric.Report         // that wait, the oldest first; owned by who calls report
	repeating map[store.NS]measurement // the reported ones that stand for later spans; owned likewise
}

// New returns a service that does nothing by itself; see [Service.Run].
func New(cfg Config) (*Service, error) {
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: "cairn_monitor_" + name, Help: help}, labels)
	}
	s := &Service{
		Metrics: metric.Open(cfg.Store, cfg.Now), cfg: cfg, cursors: table.Open(cfg.Store, "monitor"), repeating: map[store.NS]measurement{},
		points: counter("points_total", "CloudWatch data points that this process has collected.", "result"),
		runs:   counter("jobs_total", "Runs of CloudWatch background jobs.", "job", "result"),
	}
	messages := counter("messages_total", "CloudWatch alarm notifications.", "result")
	s.Alarms = alarm.Open(alarm.Config{
		Store: cfg.Store, Metrics: s.Metrics, Targets: cfg.Targets, Region: cfg.Region, Now: cfg.Now, Logger: cfg.Logger, Messages: messages,
	})
	s.addJobs()
	s.points.WithLabelValues("lost") // a rise from zero is seen only if there was a zero
	messages.WithLabelValues("failed")
	for _, j := range s.jobs {
		s.runs.WithLabelValues(j.name, "failed")
	}
	if r := cfg.Registerer; r != nil {
		return s, errors.Join(r.Register(s.points), r.Register(s.runs), r.Register(messages))
	}
	return s, nil
}

const (
	// reportTime bounds reporting a minute, and lastTime the rest of one when the process stops.
	reportTime = 45 * time.Second
	lastTime   = 2 * time.Second
)

// Run works until ctx ends, and then reports what has happened in the minute so far.
func (s *Service) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { s.deliver(ctx) })
	jobs := schedule.Start(s.cfg.Store, s.cfg.Now, s.cfg.Logger)
	for _, j := range s.jobs {
		jobs.Add(s.scheduled(j))
	}
	for _, v := range s.cfg.Surveys {
		if v.Of != 0 {
			jobs.Add(s.resourceJob(v))
		}
	}
	for retry.Sleep(ctx, s.untilPastMinute(time.Second)) == nil {
		s.report(ctx, s.cfg.Now().Add(-time.Minute), reportTime)
	}
	jobs.Close()
	s.report(context.WithoutCancel(ctx), s.cfg.Now(), lastTime)
	wg.Wait()
}

// untilPastMinute returns the time until it is next so long past a full minute.
func (s *Service) untilPastMinute(past time.Duration) time.Duration {
	now := s.cfg.Now()
	// A timer may fire a little early by the wall clock: that is the same minute, not the next.
	next := now.Add(time.Second/2 - past).Truncate(time.Minute).Add(time.Minute + past)
	return next.Sub(now)
}

func (s *Service) deliver(ctx context.Context) {
	for {
		select {
		case <-s.Alarms.Due():
			s.Alarms.Deliver(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// warn logs an error, unless it comes of the service's end.
func (s *Service) warn(ctx context.Context, what string, err error, args ...any) {
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		s.cfg.Logger.Warn(what, append(args, "cause", err)...)
	}
}

// Now returns what the service's clock says.
func (s *Service) Now() time.Time { return s.cfg.Now() }
