package loadgen

import (
	"context"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

// Work is a number of equal operations.
type Work struct {
	Clients, Ops int
	Do           func(ctx context.Context, i int) error
	Finish       func() error  // if set, it follows the operations and is timed with them
	Tail         time.Duration // how long afterwards the servers' CPU time still counts
}

// Once is work of one operation.
func Once(do func(context.Context) error) Work {
	return Work{Clients: 1, Ops: 1, Do: func(ctx context.Context, _ int) error { return do(ctx) }}
}

// Run does the work without measuring it.
func (w Work) Run(ctx context.Context) error {
	_, err := w.timed(ctx)
	return err
}

func (w Work) timed(ctx context.Context) (Latencies, error) {
	took, err := Run(ctx, w.Clients, w.Ops, w.Do)
	if w.Finish != nil {
		err = errors.Join(err, w.Finish())
	}
	return took, err
}

// Meter says whose usage counts. Either field may be empty.
type Meter struct {
	PIDs  []int          // processes of this host
	Admin *client.Client // a Cairn cluster
}

// Sample is what some work took. Memory is as it was at the end.
type Sample struct {
	Ops  int
	Wall time.Duration
	Took Latencies
	Host Usage // of the PIDs

	// The cluster reports the rest.
	Cluster       Usage
	Fsyncs, Calls uint64
	Processes     int
}

// Measure does the work. Asking the cluster takes CPU time, so that lies outside the interval in
// which the PIDs are measured.
func (m Meter) Measure(ctx context.Context, w Work) (Sample, error) {
	before, err := m.ask(ctx)
	if err == nil {
		before.Host, err = ProcessUsage(m.PIDs...)
	}
	if err != nil {
		return Sample{}, err
	}
	began := time.Now()
	took, err := w.timed(ctx)
	wall := time.Since(began)
	if err != nil {
		return Sample{}, err
	}
	errTail := retry.Sleep(ctx, w.Tail)
	host, errHost := ProcessUsage(m.PIDs...)
	after, err := m.ask(ctx)
	return Sample{
		Ops: w.Ops, Wall: wall, Took: took, Host: host.since(before.Host), Cluster: after.Cluster.since(before.Cluster),
		Fsyncs: after.Fsyncs - before.Fsyncs, Calls: after.Calls - before.Calls, Processes: after.Processes,
	}, errors.Join(errTail, errHost, err)
}

// ask returns what the cluster has used since its start.
func (m Meter) ask(ctx context.Context) (Sample, error) {
	if m.Admin == nil {
		return Sample{}, nil
	}
	u, err := m.Admin.ResourceUsage(ctx)
	if err != nil {
		return Sample{}, err
	}
	return Sample{
		Cluster: Usage{CPU: time.Duration(u.CPUSeconds * float64(time.Second)), RSS: u.RSS, Written: u.DiskWritten + u.LogWritten + u.JournalWritten},
		Fsyncs:  u.DiskFsyncs + u.LogFsyncs + u.JournalFsyncs, Calls: u.Calls, Processes: len(u.Processes),
	}, nil
}

func (u Usage) since(before Usage) Usage {
	return Usage{CPU: u.CPU - before.CPU, RSS: u.RSS, Written: u.Written - before.Written}
}
