package operator

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/kube"
	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	podInterval    = 2 * time.Second
	secretInterval = time.Minute
	retryInterval  = 2 * time.Second
)

// Config names objects in the operator's namespace. An empty name turns that job off.
type Config struct {
	StatefulSet                  string
	ControllerSecret, NodeSecret string // both or neither
	MetricsSecret                string
}

// Run works until ctx ends. It logs failures and tries again.
func Run(ctx context.Context, cfg Config, kubernetes *kube.Client, cairn *client.Client, log *slog.Logger) {
	var jobs sync.WaitGroup
	start := func(failure string, interval time.Duration, round func(context.Context) error) {
		jobs.Go(func() { repeat(ctx, log, failure, interval, round) })
	}
	if cfg.StatefulSet != "" {
		p := &podManager{kubernetes: kubernetes, cairn: cairn, log: log, name: cfg.StatefulSet, reported: map[string]string{}}
		start("cannot manage the pods", podInterval, p.round)
	}
	s := &secretWriter{kubernetes: kubernetes, cairn: cairn, log: log, cfg: cfg}
	if cfg.ControllerSecret != "" {
		start("cannot give the CSI driver its keys yet", secretInterval, s.fillDriverSecrets)
	}
	if cfg.MetricsSecret != "" {
		start("cannot give Prometheus its token yet", secretInterval, s.fillMetricsSecret)
	}
	jobs.Wait()
}

// repeat logs an error only if it differs from that of the previous round.
func repeat(ctx context.Context, log *slog.Logger, failure string, interval time.Duration, round func(context.Context) error) {
	for reported := ""; ctx.Err() == nil; {
		delay, problem := interval, ""
		if err := round(ctx); err != nil && ctx.Err() == nil {
			delay, problem = retryInterval, err.Error()
			if problem != reported {
				log.Warn(failure, "err", err)
			}
		}
		reported = problem
		_ = retry.Sleep(ctx, delay) // the loop checks ctx
	}
}
