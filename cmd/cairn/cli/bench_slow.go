package cli

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	neturl "net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/internal/loadgen"
	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	slowStep = 32 << 10 // a slow transfer moves this much in each slowTick: 64 KiB/s
	slowTick = 500 * time.Millisecond
	fastSize = 200 << 10
)

// slowReport is the JSON of `cairn bench slow`.
type slowReport struct {
	Transfers  int     `json:"transfers"` // in each direction
	Rejected   int64   `json:"rejected"`
	AloneMs    float64 `json:"alone_p99_ms"`
	BesideMs   float64 `json:"beside_p99_ms"`
	MaxRSS     uint64  `json:"max_rss_bytes"` // of all server processes
	FirstError string  `json:"first_error,omitempty"`
}

// slowBench is one run.
type slowBench struct {
	api    *cluster
	s3     *loadgen.S3
	bucket string

	rejected atomic.Int64
	first    atomic.Pointer[string]
}

func newBenchSlowCommand(g *global) *cobra.Command {
	var endpoint string
	var transfers int
	var duration time.Duration
	c := &cobra.Command{
		Use: "slow", Short: "Benchmark a fast S3 client beside many slow ones",
		Long: `Measure a client that writes and reads objects of 200 KiB, first alone and then beside
many uploads and downloads of 64 KiB/s each. Print its p99 latency, the number of
rejected transfers and the servers' peak memory.`,
		Example: "  cairn bench slow\n  cairn bench slow --transfers 100 --duration 10s", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if transfers < 1 || duration < time.Second {
				return usagef("--transfers must be at least 1, and --duration at least 1s")
			}
			return runBenchSlow(c.Context(), g, endpoint, transfers, duration)
		},
	}
	c.Flags().StringVar(&endpoint, "endpoint", "", "S3 endpoint (default $AWS_ENDPOINT_URL, then the cluster's)")
	c.Flags().IntVar(&transfers, "transfers", 1000, "slow transfers in each direction")
	c.Flags().DurationVar(&duration, "duration", 30*time.Second, "time for each of the two measurements")
	return c
}

func runBenchSlow(ctx context.Context, g *global, endpoint string, transfers int, d time.Duration) (err error) {
	b := &slowBench{bucket: "bench-" + strings.ToLower(rand.Text()[:8])}
	if b.api, err = g.client(); err != nil {
		return err
	}
	if b.s3, err = g.benchClient(b.api, endpoint); err != nil {
		return err
	}
	if err := b.s3.CreateBucket(ctx, b.bucket); err != nil {
		return fmt.Errorf("create bucket %s: %w", b.bucket, err)
	}
	defer func() { err = errors.Join(err, b.s3.RemoveBucket(context.WithoutCancel(ctx), b.bucket)) }()
	if err := b.s3.Put(ctx, b.bucket, "large", largeSize); err != nil {
		return err
	}
	r := &slowReport{Transfers: transfers}
	fmt.Fprintln(g.err, "measuring the fast client alone")
	if r.AloneMs, err = b.measure(ctx, d, r); err != nil {
		return err
	}
	fmt.Fprintf(g.err, "measuring it beside %d slow uploads and %[1]d slow downloads\n", transfers)
	stop, err := b.startSlow(ctx, transfers)
	if err == nil {
		r.BesideMs, err = b.measure(ctx, d, r)
	}
	if stop(); err != nil {
		return err
	}
	if r.Rejected = b.rejected.Load(); r.Rejected > 0 {
		r.FirstError = *b.first.Load()
	}
	return writeEither(g, r, r.render())
}

// measure returns the p99 of a PUT and a GET together, in milliseconds, and notes the memory in r.
func (b *slowBench) measure(ctx context.Context, d time.Duration, r *slowReport) (float64, error) {
	var took []time.Duration
	for end := time.Now().Add(d); time.Now().Before(end); {
		began := time.Now()
		if err := errors.Join(b.s3.Put(ctx, b.bucket, "fast", fastSize), b.s3.Get(ctx, b.bucket, "fast", fastSize)); err != nil {
			return 0, err
		}
		if took = append(took, time.Since(began)); len(took)%20 == 1 {
			used, err := b.api.usage(ctx)
			if err != nil {
				return 0, err
			}
			r.MaxRSS = max(r.MaxRSS, used.RSS)
		}
	}
	slices.Sort(took)
	return took[len(took)*99/100].Seconds() * 1000, nil
}

// startSlow starts the transfers over ten seconds, so that they do not move in step.
func (b *slowBench) startSlow(ctx context.Context, n int) (stop func(), err error) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	stop = func() {
		cancel()
		running.Wait()
	}
	presigner, large := s3.NewPresignClient(b.s3.API), "large"
	down, err := presigner.PresignGetObject(ctx, &s3.GetObjectInput{Bucket: &b.bucket, Key: &large})
	for i := 0; i < n && err == nil; i++ {
		up, err := presigner.PresignPutObject(ctx, &s3.PutObjectInput{Bucket: &b.bucket, Key: new(fmt.Sprint("slow/", i))})
		if err != nil {
			return stop, err
		}
		running.Go(func() { b.repeat(ctx, http.MethodPut, up.URL) })
		running.Go(func() { b.repeat(ctx, http.MethodGet, down.URL) })
		_ = retry.Sleep(ctx, 10*time.Second/time.Duration(n)) // the measurement sees an ended context
	}
	return stop, err
}

// repeat transfers until ctx ends or a transfer fails.
func (b *slowBench) repeat(ctx context.Context, method, url string) {
	for {
		err := b.transfer(ctx, method, url)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			b.first.CompareAndSwap(nil, new(err.Error()))
			b.rejected.Add(1)
			return
		}
	}
}

func (b *slowBench) transfer(ctx context.Context, method, url string) error {
	r, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return err
	}
	if method == http.MethodPut {
		r.Body, r.ContentLength = io.NopCloser(trickle{ctx, bytes.NewReader(b.s3.Data[:largeSize])}), largeSize
	}
	resp, err := b.s3.API.Options().HTTPClient.Do(r)
	if failed, ok := errors.AsType[*neturl.Error](err); ok {
		return failed.Err // without the signed URL
	} else if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", method, resp.Status)
	}
	_, err = io.CopyBuffer(struct{ io.Writer }{io.Discard}, trickle{ctx, resp.Body}, make([]byte, slowStep))
	return err
}

// trickle reads at the slow rate.
type trickle struct {
	ctx  context.Context
	from io.Reader
}

func (t trickle) Read(p []byte) (int, error) {
	n, err := t.from.Read(p[:min(len(p), slowStep)])
	if err == nil {
		err = retry.Sleep(t.ctx, slowTick*time.Duration(n)/slowStep)
	}
	return n, err
}

func (r *slowReport) render() string {
	var b textBuffer
	printTable(&b, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, "FIGURE\tMEASURED\tTARGET")
		fmt.Fprintf(w, "rejected transfers\t%d of %d\t0\n", r.Rejected, 2*r.Transfers)
		fmt.Fprintf(w, "fast client's p99, alone\t%.1f ms\t\n", r.AloneMs)
		fmt.Fprintf(w, "fast client's p99, beside them\t%.1f ms\t%.1f ms\n", r.BesideMs, 2*r.AloneMs)
		fmt.Fprintf(w, "servers' peak memory\t%s\t1 GiB\n", size(r.MaxRSS))
	})
	if r.FirstError != "" {
		fmt.Fprintf(&b, "\nThe first transfer that failed: %s\n", r.FirstError)
	}
	return b.String()
}
