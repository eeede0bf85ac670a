package suite

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/cairn-storage/cairn/blockapi/mapd"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/loadgen"
)

// Block has the flags of `cairn bench block`.
type Block struct {
	URI    string
	PID    int
	Rounds int
	Small  int // requests of 4 KiB a phase
	Large  int // requests of 1 MiB a phase
	Depth  int

	Cluster mapd.Cluster // issues the client certificate, if the nodes require one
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

// Run reads and writes a volume over one NBD connection.
func (o Block) Run(ctx context.Context, env Env) (_ *Report, err error) {
	b := newBench(env, o.Rounds)
	if o.URI == "" {
		v, failure := loadgen.CreateVolume(ctx, env.Admin, temporaryName())
		if failure != nil {
			return nil, failure
		}
		defer func() {
			err = errors.Join(err, env.Admin.DeleteVolume(context.WithoutCancel(ctx), v.Name, client.DeleteVolumeOptions{Force: true}))
		}()
		o.URI = v.NBD
	} else {
		b.meter = loadgen.Meter{PIDs: []int{o.PID}}
	}
	u, err := url.Parse(o.URI)
	if err != nil || u.Host == "" || u.Scheme != "nbd" && (u.Scheme != "nbds" || o.PID != 0) {
		return nil, cmderr.Usagef("--uri %q is not nbd://HOST:PORT/EXPORT", o.URI)
	}
	var secure *tls.Config
	if u.Scheme == "nbds" {
		secure, err = mapd.ClientTLS(ctx, o.Cluster, u.Hostname())
		if err != nil {
			return nil, err
		}
	}
	conn, err := nbd.ConnectTLS(ctx, "tcp", u.Host, u.Path[min(1, len(u.Path)):], secure)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	if conn.Size() < blockSpan {
		return nil, cmderr.Usagef("the export has %d bytes; %d are needed", conn.Size(), blockSpan)
	}
	for round := range o.Rounds {
		if err := b.blockRound(ctx, conn, o, round); err != nil {
			return nil, err
		}
	}
	return b.results(), nil
}

// blockRound measures all phases once.
func (b *bench) blockRound(ctx context.Context, conn *nbd.Client, o Block, round int) error {
	large := func(write bool) loadgen.Work {
		return loadgen.VolumeLoad{Size: blockLarge, Depth: largeDepth, Ops: o.Large, Write: write}.On(conn, blockSpan)
	}
	small := func(write bool) loadgen.Work {
		return loadgen.VolumeLoad{Size: smallSize, Depth: o.Depth, Ops: o.Small, Write: write, Random: true}.On(conn, blockSpan)
	}
	writes := small(true)
	flushed := writes
	flushed.Do = func(ctx context.Context, i int) error {
		if i%flushEvery == 0 {
			return conn.Flush()
		}
		return writes.Do(ctx, i)
	}
	phases := []struct {
		name string
		size int
		work loadgen.Work
	}{
		{"write-1mib", blockLarge, large(true)},
		{"read-1mib", blockLarge, large(false)},
		{"write-4kib", smallSize, writes},
		{"flush-4kib", smallSize, flushed},
		{"read-4kib", smallSize, small(false)},
	}
	for _, p := range phases {
		fmt.Fprintf(b.Progress, "round %d of %d: %s\n", round+1, o.Rounds, p.name)
		err := b.measure(ctx, p.name, p.work.Ops, p.size, p.work)
		if err == nil {
			err = errors.Join(conn.Flush(), retry.Sleep(ctx, 100*time.Millisecond))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
	}
	return nil
}
