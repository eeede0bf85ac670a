package cli

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/loadgen"
	"github.com/cairn-storage/cairn/internal/retry"
)

// benchOptions are the flags of `cairn bench objects`.
type benchOptions struct {
	endpoint string
	pids     []int
	rounds   int
	large    int // objects of 8 MiB a round
	small    int // objects of 4 KiB a round
	keys     int // at least so many in the bucket that is listed
	clients  int
	idle     time.Duration
}

const (
	largeSize    = loadgen.MaxObject
	smallSize    = 4 << 10
	largeClients = 4
)

func newBenchObjectsCommand(g *global) *cobra.Command {
	o := benchOptions{}
	c := &cobra.Command{
		Use:   "objects",
		Short: "Benchmark Cairn or any other S3 store",
		Long: `Write, read and list objects in a temporary bucket, and print the rate, the latency
and the servers' CPU time as medians of several rounds. The CPU time of this client
is not included.

To compare another store with Cairn, run the command again with its --endpoint.
Cairn reports its CPU time, fsyncs and RPCs through the admin API. For another store
on this host, name its processes with --pid; without that, CPU time is left out.

The access key comes from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from the
credentials file in the cluster's directory.`,
		Example: "  cairn bench objects\n  cairn dev --dir /tmp/b -- cairn bench objects --json\n  cairn bench objects --endpoint http://127.0.0.1:9100 --pid 4321",
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return runBenchObjects(c.Context(), g, o) },
	}
	f := c.Flags()
	f.StringVar(&o.endpoint, "endpoint", "", "S3 endpoint (default $AWS_ENDPOINT_URL, then the cluster's)")
	f.IntSliceVar(&o.pids, "pid", nil, "process IDs of the servers on this host, to measure their CPU time (default the cluster's own figures)")
	f.IntVar(&o.rounds, "rounds", 5, "number of rounds")
	f.IntVar(&o.large, "large", 24, "8 MiB objects per round; 0 skips them")
	f.IntVar(&o.small, "small", 4000, "4 KiB objects per round; 0 skips them")
	f.IntVar(&o.keys, "keys", 10_000, "minimum number of keys in the listed bucket")
	f.IntVar(&o.clients, "clients", 64, "concurrent clients for 4 KiB objects")
	f.DurationVar(&o.idle, "idle", 5*time.Second, "time to measure the idle cluster first; 0 skips it")
	return c
}

// bench is one run.
type bench struct {
	g       *global
	o       benchOptions
	usage   func(context.Context) (client.ResourceUsage, error) // of the servers
	s3      *loadgen.S3
	bucket  string
	samples map[string][]sample
	foreign bool // the servers are not asked, so figures that only they know are left out
	made    int  // keys of 4 KiB objects so far

	name   string   // what is measured, if it is beside others
	beside []*bench // have done the same in the same rounds
}

// sample is one phase of one round.
type sample struct {
	ops    int
	bytes  int64
	wall   time.Duration
	took   loadgen.Latencies // of single requests, if they were timed
	before client.ResourceUsage
	after  client.ResourceUsage
}

func runBenchObjects(ctx context.Context, g *global, o benchOptions) (err error) {
	if o.rounds < 1 || o.large < 0 || o.small < 0 || o.keys < 1000 || o.clients < 1 || o.idle < 0 {
		return usagef("--rounds and --clients must be at least 1, --keys at least 1000, and no value may be negative")
	}
	api, err := g.client()
	if err != nil && (o.endpoint == "" && os.Getenv("AWS_ENDPOINT_URL") == "" || g.admin != "") {
		return err
	} else if err != nil {
		api = &cluster{} // another store needs no cluster
	}
	s3, err := g.benchClient(api, o.endpoint)
	if err != nil {
		return err
	}
	var id [4]byte
	rand.Read(id[:]) // never fails
	b := &bench{g: g, o: o, s3: s3, bucket: "bench-" + hex.EncodeToString(id[:]), samples: map[string][]sample{}}
	if err := s3.CreateBucket(ctx, b.bucket); err != nil {
		return fmt.Errorf("create bucket %s: %w", b.bucket, err)
	}
	defer func() { err = errors.Join(err, s3.RemoveBucket(context.WithoutCancel(ctx), b.bucket)) }()
	b.chooseUsage(ctx, api)
	if err := b.run(ctx); err != nil {
		return err
	}
	return b.report()
}

// chooseUsage finds out whose usage counts. A cluster that does not have the new bucket is not
// the store under test.
func (b *bench) chooseUsage(ctx context.Context, api *cluster) {
	if len(b.o.pids) == 0 && api.Client != nil {
		if _, err := api.BucketUsage(ctx, b.bucket, ""); !client.IsKind(err, client.KindNotFound) {
			b.usage = api.usage
			return
		}
	}
	b.foreign = true
	b.usage = func(context.Context) (client.ResourceUsage, error) { return processUsage(b.o.pids...) }
	if len(b.o.pids) == 0 {
		b.o.idle = 0
		fmt.Fprintln(b.g.err, "CPU time is not measured: use --admin for a Cairn cluster, or --pid for another store on this host")
	}
}

// run measures all phases, in turn in each round, so that what disturbs the
// machine disturbs all of them.
func (b *bench) run(ctx context.Context) error {
	var err error
	if b.o.idle > 0 {
		err = b.measure(ctx, "idle", 0, 0, func(ctx context.Context) error { return retry.Sleep(ctx, b.o.idle) })
	}
	for round := 0; round < b.o.rounds && err == nil; round++ {
		err = b.round(ctx, round)
	}
	if err != nil {
		return err
	}
	if err := b.fill(ctx); err != nil {
		return err
	}
	for range b.o.rounds {
		if err := b.list(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (b *bench) round(ctx context.Context, round int) error {
	large, small := b.o.large, b.o.small
	from := b.made
	b.made += small
	phases := []struct {
		name    string
		ops     int
		size    int64
		clients int
		do      func(ctx context.Context, i int) error
	}{
		{"put-8mib", large, largeSize, largeClients, func(ctx context.Context, i int) error { return b.s3.Put(ctx, b.bucket, largeKey(i), largeSize) }},
		{"get-8mib", large, largeSize, largeClients, func(ctx context.Context, i int) error { return b.s3.Get(ctx, b.bucket, largeKey(i), largeSize) }},
		{"put-4kib", small, smallSize, b.o.clients, func(ctx context.Context, i int) error { return b.s3.Put(ctx, b.bucket, smallKey(from+i), smallSize) }},
		{"get-4kib", small, smallSize, b.o.clients, func(ctx context.Context, i int) error { return b.s3.Get(ctx, b.bucket, smallKey(from+i), smallSize) }},
	}
	for _, p := range phases {
		if p.ops == 0 {
			continue
		}
		fmt.Fprintf(b.g.err, "round %d of %d: %s\n", round+1, b.o.rounds, p.name)
		if err := b.measureRequests(ctx, p.name, p.clients, p.ops, p.size, p.do); err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
	}
	return nil
}

// fill adds keys until there are enough to list.
func (b *bench) fill(ctx context.Context) error {
	from, n := b.made, b.o.keys-b.made
	if n <= 0 {
		return nil
	}
	fmt.Fprintf(b.g.err, "adding %d keys\n", n)
	b.made = b.o.keys
	return parallel(ctx, b.o.clients, n, func(ctx context.Context, i int) error {
		return b.s3.Put(ctx, b.bucket, smallKey(from+i), 1)
	})
}

// list reads pages of 1,000 keys from the beginning, the middle and the end.
func (b *bench) list(ctx context.Context) error {
	const pages = 20
	return b.measure(ctx, "list-1000", pages, 0, func(ctx context.Context) error {
		for i := range pages {
			if err := b.s3.List(ctx, b.bucket, smallKey((b.made-1000)*i/pages)); err != nil {
				return err
			}
		}
		return nil
	})
}

func largeKey(i int) string { return fmt.Sprintf("large/%06d", i) }
func smallKey(i int) string { return fmt.Sprintf("small/%09d", i) }

// measure asks the servers what they have used before and after f.
func (b *bench) measure(ctx context.Context, name string, ops int, bytes int64, f func(context.Context) error) error {
	s := sample{ops: ops, bytes: bytes}
	var err error
	if s.before, err = b.usage(ctx); err != nil {
		return err
	}
	began := time.Now()
	if err := f(ctx); err != nil {
		return err
	}
	s.wall = time.Since(began)
	if s.after, err = b.usage(ctx); err != nil {
		return err
	}
	b.samples[name] = append(b.samples[name], s)
	return nil
}

// measureRequests measures a phase of equal requests, and keeps the latency of each.
func (b *bench) measureRequests(ctx context.Context, name string, clients, ops int, size int64, do func(context.Context, int) error) error {
	var took loadgen.Latencies
	err := b.measure(ctx, name, ops, int64(ops)*size, func(ctx context.Context) (err error) {
		took, err = loadgen.Run(ctx, clients, ops, do)
		return err
	})
	if err == nil {
		b.samples[name][len(b.samples[name])-1].took = took
	}
	return err
}
