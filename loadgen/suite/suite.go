// Package suite is the benchmarks of `cairn bench`. Each runs against a cluster that exists, in a
// temporary bucket, volume or filesystem that it removes, and returns the medians of its rounds.
package suite

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/loadgen"
)

// Env is what a benchmark runs against.
type Env struct {
	Admin     *client.Client // nil if the system under test is not Cairn
	AdminFlag string         // the value of --admin that selects the same cluster for a mount
	S3        *loadgen.S3    // for the benchmarks of objects
	Progress  io.Writer
}

// bench is one run.
type bench struct {
	Env
	meter   loadgen.Meter
	rounds  int
	samples map[string][]sample
	foreign bool // the servers are not asked, so figures that only they know are left out

	name   string   // what is measured, if it is beside others
	beside []*bench // have done the same in the same rounds
}

// sample is one phase of one round.
type sample struct {
	loadgen.Sample
	bytes int64
}

func newBench(env Env, rounds int) *bench {
	return &bench{Env: env, meter: loadgen.Meter{Admin: env.Admin}, rounds: rounds, samples: map[string][]sample{}}
}

// measure adds a sample to a phase. The work counts as ops operations of size bytes each.
func (b *bench) measure(ctx context.Context, phase string, ops, size int, w loadgen.Work) error {
	s, err := b.meter.Measure(ctx, w)
	s.Ops = ops
	b.samples[phase] = append(b.samples[phase], sample{s, int64(ops) * int64(size)})
	return err
}

func temporaryName() string { return "bench-" + strings.ToLower(rand.Text()[:8]) }

// makeBucket creates a temporary bucket.
func (e Env) makeBucket(ctx context.Context) (name string, remove func() error, err error) {
	name = temporaryName()
	if err := e.S3.CreateBucket(ctx, name); err != nil {
		return "", nil, fmt.Errorf("create bucket %s: %w", name, err)
	}
	return name, func() error { return e.S3.RemoveBucket(context.WithoutCancel(ctx), name) }, nil
}
