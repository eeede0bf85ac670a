package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/loadgen"
)

// workload prepares one round of work, which is not measured, and returns the work.
type workload func(context.Context, *system) (work, error)

type work = loadgen.Work

// sample is one round of one system. Figures that are not times or sizes are per operation.
type sample struct {
	Rate    float64       `json:"ops_per_s"`
	P50     time.Duration `json:"p50_ns"`
	P99     time.Duration `json:"p99_ns"`
	CPU     time.Duration `json:"cpu_ns_per_op"`
	RSS     uint64        `json:"rss_bytes"`
	Written float64       `json:"written_bytes_per_op"`
	Fsyncs  float64       `json:"fsyncs_per_op,omitempty"` // only Cairn counts these two
	Calls   float64       `json:"calls_per_op,omitempty"`
}

func (s sample) String() string {
	return fmt.Sprintf("%s/s, %s of CPU each", number(s.Rate), duration(s.CPU))
}

// measure runs one round. With a prefix, it saves CPU profiles of the nodes under that name.
func measure(ctx context.Context, s *system, load workload, profilePrefix string) (sample, error) {
	w, err := load(ctx, s)
	if err != nil {
		return sample{}, err
	}
	if err := s.settle(ctx); err != nil {
		return sample{}, err
	}
	endProfile := s.profile(ctx, profilePrefix)
	m, err := loadgen.Meter{PIDs: s.pids, Admin: s.admin}.Measure(ctx, w)
	if err := errors.Join(err, endProfile()); err != nil {
		return sample{}, err
	}
	ops := float64(m.Ops)
	return sample{
		Rate: ops / m.Wall.Seconds(), P50: m.Took.Quantile(0.5), P99: m.Took.Quantile(0.99),
		CPU: m.Host.CPU / time.Duration(m.Ops), RSS: m.Host.RSS, Written: float64(m.Host.Written) / ops,
		Fsyncs: float64(m.Fsyncs) / ops, Calls: float64(m.Calls) / ops,
	}, s.settle(ctx)
}

// settle waits, for up to ten seconds, until the system has finished what earlier work left behind.
func (s *system) settle(ctx context.Context) error {
	const step, quiet = 500 * time.Millisecond, 0.25
	for range 20 {
		if share, err := s.coreShare(ctx, step); err != nil || share < quiet {
			return err
		}
	}
	return nil
}

// coreShare returns how much of one core the system uses in the next d.
func (s *system) coreShare(ctx context.Context, d time.Duration) (float64, error) {
	before, err1 := loadgen.ProcessUsage(s.pids...)
	began := time.Now()
	err2 := retry.Sleep(ctx, d)
	after, err3 := loadgen.ProcessUsage(s.pids...)
	return float64(after.CPU-before.CPU) / float64(time.Since(began)), errors.Join(err1, err2, err3)
}

// profile records CPU profiles of all nodes, second by second, until end is called.
func (s *system) profile(ctx context.Context, prefix string) (end func() error) {
	if prefix == "" {
		return func() error { return nil }
	}
	recording, stop := context.WithCancel(ctx)
	var g errgroup.Group
	for i, node := range s.nodes {
		via := http.DefaultClient
		if s.cluster != nil { // its nodes may have network namespaces
			via = s.cluster.Nodes()[i].LocalClient()
		}
		g.Go(func() (err error) {
			for second := 0; recording.Err() == nil && err == nil; second++ {
				err = saveProfile(ctx, via, node, fmt.Sprintf("%s-node%d-%d.prof", prefix, i, second))
			}
			return err
		})
	}
	return func() error {
		stop()
		return g.Wait()
	}
}

func saveProfile(ctx context.Context, via *http.Client, node *client.ServerInfo, file string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, node.URL+"/debug/pprof/profile?seconds=1", nil)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+node.Token)
	response, err := via.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return errors.Join(fmt.Errorf("profile %s: %s", node.URL, response.Status), err)
	}
	return os.WriteFile(file, body, 0o644)
}
