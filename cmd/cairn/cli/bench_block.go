package cli

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/blockapi/mapd"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

// blockOptions are the flags of `cairn bench block`.
type blockOptions struct {
	uri    string
	pid    int
	rounds int
	small  int // requests of 4 KiB a phase
	large  int // requests of 1 MiB a phase
	depth  int
}

const (
	blockLarge = 1 << 20
	// blockSpan is the part of the volume that is used; it fits into any cache.
	blockSpan = 64 << 20
	// flushEvery is how many writes of 4 KiB there are to a flush, where they are
	// flushed.
	flushEvery = 64
	// largeDepth is how many requests of 1 MiB are in flight.
	largeDepth = 8
)

func newBenchBlockCommand(g *global) *cobra.Command {
	o := blockOptions{}
	c := &cobra.Command{
		Use:   "block",
		Short: "Benchmark reads and writes of a volume over NBD",
		Long: `Create a temporary volume, read and write it over one NBD connection, and print the
median of several rounds. As in "cairn bench objects", the main
measure is the servers' CPU time.

With --uri and --pid, the command benchmarks another NBD server for comparison, and
overwrites the data in that export.`,
		Example: "  cairn bench block\n  cairn bench block --uri nbd://127.0.0.1:10810/ --pid 4711",
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return runBenchBlock(c.Context(), g, o) },
	}
	f := c.Flags()
	f.StringVar(&o.uri, "uri", "", "export of another NBD server, which is overwritten (default a temporary volume)")
	f.IntVar(&o.pid, "pid", 0, "process ID of the server at --uri, to measure its CPU time (required with --uri)")
	f.IntVar(&o.rounds, "rounds", 5, "number of rounds")
	f.IntVar(&o.small, "small", 20_000, "4 KiB requests per round and workload")
	f.IntVar(&o.large, "large", 200, "1 MiB requests per round and workload")
	f.IntVar(&o.depth, "depth", 32, "4 KiB requests in flight")
	return c
}

func runBenchBlock(ctx context.Context, g *global, o blockOptions) (err error) {
	if o.rounds < 1 || o.small < 1 || o.large < 1 || o.depth < 1 || (o.uri == "") != (o.pid == 0) {
		return usagef("all counts must be at least 1, and --uri and --pid must be used together")
	}
	b := &bench{g: g, samples: map[string][]sample{}, o: benchOptions{rounds: o.rounds}}
	if o.uri == "" {
		remove, err := b.makeVolume(ctx, &o)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, remove()) }()
	} else {
		b.usage = func(context.Context) (client.ResourceUsage, error) { return processUsage(o.pid) }
	}
	u, err := url.Parse(o.uri)
	if err != nil || u.Host == "" || u.Scheme != "nbd" && (u.Scheme != "nbds" || o.pid != 0) {
		return usagef("--uri %q is not nbd://HOST:PORT/EXPORT", o.uri)
	}
	var secure *tls.Config
	if u.Scheme == "nbds" {
		secure, err = mapd.ClientTLS(ctx, selectedCluster{g}, u.Hostname())
		if err != nil {
			return err
		}
	}
	conn, err := nbd.ConnectTLS(ctx, "tcp", u.Host, u.Path[min(1, len(u.Path)):], secure)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	if conn.Size() < blockSpan {
		return usagef("the export has %d bytes; %d are needed", conn.Size(), blockSpan)
	}
	for round := range o.rounds {
		if err := b.blockRound(ctx, conn, o, round); err != nil {
			return err
		}
	}
	return b.report()
}

// makeVolume makes a volume that its type does not hold back.
func (b *bench) makeVolume(ctx context.Context, o *blockOptions) (remove func() error, err error) {
	api, err := b.g.client()
	if err != nil {
		return nil, err
	}
	b.usage = api.usage
	name := fmt.Sprintf("bench-%08x", rand.Uint32())
	req := client.CreateVolumeRequest{Name: name, SizeGiB: 200, Type: "gp3", IOPS: 80_000, ThroughputMiB: 2000}
	v, err := api.CreateVolume(ctx, req)
	if err != nil {
		return nil, err
	}
	o.uri = v.NBD
	return func() error {
		return api.DeleteVolume(context.WithoutCancel(ctx), name, client.DeleteVolumeOptions{Force: true})
	}, nil
}

// blockRound measures all phases once.
func (b *bench) blockRound(ctx context.Context, conn *nbd.Client, o blockOptions, round int) error {
	data := make([]byte, blockLarge+blockSpan/blockLarge)
	chacha := rand.NewChaCha8([32]byte{byte(round)})
	if _, err := chacha.Read(data); err != nil {
		return err
	}
	// Each request writes other bytes: a slice that begins elsewhere in data.
	bytes := func(i, n int) []byte { at := i % (len(data) - blockLarge); return data[at : at+n] }
	small := func(int) int64 { return rand.Int64N(blockSpan/smallSize) * smallSize }
	large := func(i int) int64 { return int64(i) * blockLarge % blockSpan }
	phases := []struct {
		name       string
		ops, depth int
		size       int64
		do         func(i int) error
	}{
		{"write-1mib", o.large, largeDepth, blockLarge, func(i int) error { return conn.Write(bytes(i, blockLarge), large(i), false) }},
		{"read-1mib", o.large, largeDepth, blockLarge, func(i int) error { return conn.Read(make([]byte, blockLarge), large(i)) }},
		{"write-4kib", o.small, o.depth, smallSize, func(i int) error { return conn.Write(bytes(i, smallSize), small(i), false) }},
		{"flush-4kib", o.small, o.depth, smallSize, func(i int) error {
			if i%flushEvery == 0 {
				return conn.Flush()
			}
			return conn.Write(bytes(i, smallSize), small(i), false)
		}},
		{"read-4kib", o.small, o.depth, smallSize, func(i int) error { return conn.Read(make([]byte, smallSize), small(i)) }},
	}
	for _, p := range phases {
		fmt.Fprintf(b.g.err, "round %d of %d: %s\n", round+1, o.rounds, p.name)
		err := b.measure(ctx, p.name, p.ops, int64(p.ops)*p.size, func(ctx context.Context) error {
			return parallel(ctx, p.depth, p.ops, func(_ context.Context, i int) error { return p.do(i) })
		})
		if err == nil {
			err = errors.Join(conn.Flush(), retry.Sleep(ctx, 100*time.Millisecond))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
	}
	return nil
}
