package outbound

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"time"
)

// ErrStalled says that a store has neither taken nor sent a byte for too long.
var ErrStalled = errors.New("the store has stopped responding")

const (
	// Stall is how long a store may be silent.
	Stall = 30 * time.Second
	// workStall replaces it for a copy or a completion, which a store may work on in silence.
	workStall = 5 * time.Minute
	// The last sentBuffer bytes of a body may wait in the kernel, and leave it at slowRate a second.
	sentBuffer, slowRate = 4 << 20, 64 << 10
)

// Doer sends a request. It is an [http.RoundTripper], and an HTTP client of the AWS SDK.
type Doer func(*http.Request) (*http.Response, error)

// RoundTrip implements http.RoundTripper.
func (do Doer) RoundTrip(r *http.Request) (*http.Response, error) { return do(r) }

// Do implements the SDK's HTTPClient.
func (do Doer) Do(r *http.Request) (*http.Response, error) { return do(r) }

// Watch gives a request up with [ErrStalled] if it makes no progress for stall, in any phase. A
// request that moves may take any time, and so may the reader of a response between two reads.
func Watch(next Doer, stall time.Duration) Doer {
	return func(r *http.Request) (*http.Response, error) {
		limit := stall
		if r.Method == http.MethodPost || r.Header.Get("X-Amz-Copy-Source") != "" {
			limit = max(stall, workStall)
		}
		ctx, cancel := context.WithCancelCause(r.Context())
		w := &watchdog{ctx: ctx, cancel: cancel, limit: limit, timer: time.AfterFunc(limit, func() { cancel(ErrStalled) })}
		r = r.WithContext(ctx)
		if r.ContentLength > 0 {
			r.Body = &sentBody{ReadCloser: r.Body, watchdog: w}
		}
		resp, err := next(r)
		w.answered.Store(true)
		w.timer.Stop()
		if err != nil {
			defer cancel(nil)
			return nil, w.explain(err)
		}
		resp.Body = &receivedBody{resp.Body, w}
		return resp, nil
	}
}

type watchdog struct {
	ctx      context.Context
	cancel   context.CancelCauseFunc
	limit    time.Duration
	timer    *time.Timer
	answered atomic.Bool
}

// explain replaces the error of a cancelled context, which callers would not retry.
func (w *watchdog) explain(err error) error {
	if err != nil && err != io.EOF && context.Cause(w.ctx) == ErrStalled {
		return ErrStalled
	}
	return err
}

type sentBody struct {
	io.ReadCloser
	*watchdog
	sent int64
}

func (b *sentBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.sent += int64(n)
	if !b.answered.Load() {
		b.timer.Reset(b.limit + time.Duration(min(b.sent, sentBuffer)/slowRate)*time.Second)
	}
	return n, err
}

type receivedBody struct {
	io.ReadCloser
	*watchdog
}

func (b *receivedBody) Read(p []byte) (int, error) {
	b.timer.Reset(b.limit)
	defer b.timer.Stop()
	n, err := b.ReadCloser.Read(p)
	return n, b.explain(err)
}

func (b *receivedBody) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}
