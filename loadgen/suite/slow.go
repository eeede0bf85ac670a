package suite

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	neturl "net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/loadgen"
)

const (
	slowStep = 32 << 10 // a slow transfer moves this much in each slowTick: 64 KiB/s
	slowTick = 500 * time.Millisecond
	fastSize = 200 << 10
)

// SlowReport is the JSON of `cairn bench slow`.
type SlowReport struct {
	Transfers  int     `json:"transfers"` // in each direction
	Rejected   int64   `json:"rejected"`
	AloneMs    float64 `json:"alone_p99_ms"`
	BesideMs   float64 `json:"beside_p99_ms"`
	MaxRSS     uint64  `json:"max_rss_bytes"` // of all server processes
	FirstError string  `json:"first_error,omitempty"`
}

// slowBench is one run.
type slowBench struct {
	Env
	bucket string

	rejected atomic.Int64
	first    atomic.Pointer[string]
}

// Slow measures a fast client for d, alone and then beside slow transfers.
func Slow(ctx context.Context, env Env, transfers int, d time.Duration) (_ *SlowReport, err error) {
	bucket, remove, err := env.makeBucket(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, remove()) }()
	b := &slowBench{Env: env, bucket: bucket}
	if err := b.S3.Put(ctx, b.bucket, "large", largeSize); err != nil {
		return nil, err
	}
	r := &SlowReport{Transfers: transfers}
	fmt.Fprintln(env.Progress, "measuring the fast client alone")
	r.AloneMs, err = b.measure(ctx, d, r)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(env.Progress, "measuring it beside %d slow uploads and %[1]d slow downloads\n", transfers)
	stop, err := b.startSlow(ctx, transfers)
	if err == nil {
		r.BesideMs, err = b.measure(ctx, d, r)
	}
	stop()
	if err != nil {
		return nil, err
	}
	r.Rejected = b.rejected.Load()
	if r.Rejected > 0 {
		r.FirstError = *b.first.Load()
	}
	return r, nil
}

// measure returns the p99 of a PUT and a GET together, in milliseconds, and notes the memory in r.
func (b *slowBench) measure(ctx context.Context, d time.Duration, r *SlowReport) (float64, error) {
	var took loadgen.Latencies
	for end := time.Now().Add(d); time.Now().Before(end); {
		began := time.Now()
		if err := errors.Join(b.S3.Put(ctx, b.bucket, "fast", fastSize), b.S3.Get(ctx, b.bucket, "fast", fastSize)); err != nil {
			return 0, err
		}
		took = append(took, time.Since(began))
		if len(took)%20 == 1 {
			used, err := b.Admin.ResourceUsage(ctx)
			if err != nil {
				return 0, err
			}
			r.MaxRSS = max(r.MaxRSS, used.RSS)
		}
	}
	return took.Quantile(0.99).Seconds() * 1000, nil
}

// startSlow starts the transfers over ten seconds, so that they do not move in step.
func (b *slowBench) startSlow(ctx context.Context, n int) (stop func(), err error) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	stop = func() {
		cancel()
		running.Wait()
	}
	presigner, large := s3.NewPresignClient(b.S3.API), "large"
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
		r.Body = io.NopCloser(trickle{ctx, bytes.NewReader(b.S3.Data[:largeSize])})
		r.ContentLength = largeSize
	}
	resp, err := b.S3.API.Options().HTTPClient.Do(r)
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
