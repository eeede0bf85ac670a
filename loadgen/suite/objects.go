package suite

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/loadgen"
)

// Objects has the flags of `cairn bench objects`.
type Objects struct {
	PIDs    []int
	Rounds  int
	Large   int // objects of 8 MiB a round
	Small   int // objects of 4 KiB a round
	Keys    int // at least so many in the bucket that is listed
	Clients int
	Idle    time.Duration
}

const (
	largeSize    = loadgen.MaxObject
	smallSize    = 4 << 10
	largeClients = 4
)

// objectBench is one run in a bucket.
type objectBench struct {
	*bench
	o      Objects
	bucket string
	made   int // keys of 4 KiB objects so far
}

// Run writes, reads and lists objects.
func (o Objects) Run(ctx context.Context, env Env) (_ *Report, err error) {
	bucket, remove, err := env.makeBucket(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, remove()) }()
	b := &objectBench{bench: newBench(env, o.Rounds), o: o, bucket: bucket}
	b.chooseUsage(ctx)
	if err := b.run(ctx); err != nil {
		return nil, err
	}
	r := b.results()
	r.Keys = b.made
	return r, nil
}

// chooseUsage finds out whose usage counts. A cluster that does not have the new bucket is not
// the store under test.
func (b *objectBench) chooseUsage(ctx context.Context) {
	if len(b.o.PIDs) == 0 && b.Admin != nil {
		if _, err := b.Admin.BucketUsage(ctx, b.bucket, ""); !client.IsKind(err, client.KindNotFound) {
			return
		}
	}
	b.foreign = true
	b.meter = loadgen.Meter{PIDs: b.o.PIDs}
	if len(b.o.PIDs) == 0 {
		b.o.Idle = 0
		fmt.Fprintln(b.Progress, "CPU time is not measured: use --admin for a Cairn cluster, or --pid for another store on this host")
	}
}

// run measures all phases, in turn in each round, so that what disturbs the
// machine disturbs all of them.
func (b *objectBench) run(ctx context.Context) error {
	var err error
	if b.o.Idle > 0 {
		err = b.measure(ctx, "idle", 0, 0, loadgen.Once(func(ctx context.Context) error { return retry.Sleep(ctx, b.o.Idle) }))
	}
	for round := 0; round < b.o.Rounds && err == nil; round++ {
		err = b.round(ctx, round)
	}
	if err != nil {
		return err
	}
	if err := b.fill(ctx); err != nil {
		return err
	}
	for range b.o.Rounds {
		if err := b.list(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (b *objectBench) round(ctx context.Context, round int) error {
	large, small := b.o.Large, b.o.Small
	key := b.newKeys(small)
	phases := []struct {
		name string
		size int
		work loadgen.Work
	}{
		{"put-8mib", largeSize, b.S3.Puts(b.bucket, largeKey, largeSize, largeClients, large)},
		{"get-8mib", largeSize, b.S3.Gets(b.bucket, largeKey, largeSize, largeClients, large)},
		{"put-4kib", smallSize, b.S3.Puts(b.bucket, key, smallSize, b.o.Clients, small)},
		{"get-4kib", smallSize, b.S3.Gets(b.bucket, key, smallSize, b.o.Clients, small)},
	}
	for _, p := range phases {
		if p.work.Ops == 0 {
			continue
		}
		fmt.Fprintf(b.Progress, "round %d of %d: %s\n", round+1, b.o.Rounds, p.name)
		if err := b.measure(ctx, p.name, p.work.Ops, p.size, p.work); err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
	}
	return nil
}

// fill adds keys until there are enough to list.
func (b *objectBench) fill(ctx context.Context) error {
	n := b.o.Keys - b.made
	if n <= 0 {
		return nil
	}
	fmt.Fprintf(b.Progress, "adding %d keys\n", n)
	return b.S3.Puts(b.bucket, b.newKeys(n), 1, b.o.Clients, n).Run(ctx)
}

// newKeys names the next n small objects.
func (b *objectBench) newKeys(n int) func(int) string {
	from := b.made
	b.made += n
	return func(i int) string { return smallKey(from + i) }
}

// list reads pages of 1,000 keys from the beginning, the middle and the end.
func (b *objectBench) list(ctx context.Context) error {
	const pages = 20
	return b.measure(ctx, "list-1000", pages, 0, loadgen.Work{Clients: 1, Ops: pages, Do: func(ctx context.Context, i int) error {
		return b.S3.List(ctx, b.bucket, smallKey((b.made-1000)*i/pages))
	}})
}

func largeKey(i int) string { return fmt.Sprintf("large/%06d", i) }
func smallKey(i int) string { return fmt.Sprintf("small/%09d", i) }
