package intake

import (
	"context"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/store"
)

const (
	// Small is the size of the largest body that takes nothing from a pool.
	Small = 8 << 10

	// MaxWait is how long a request waits for memory in all, unless its context has a deadline.
	MaxWait = 20 * time.Second
)

// Claim is the memory of one request's body. One goroutine at a time may use it.
type Claim struct {
	pool    *Pool
	w       http.ResponseWriter // nil if there is no connection to interrupt
	pooled  bool                // it has asked the pool for memory since the last release
	delayed time.Duration       // by waiting for memory

	// The pool reads or writes these under its lock while the claim is pooled.
	size     int64 // of the body, or its limit
	received int64
	held     int64
	wants    int64
	answered chan struct{} // not nil while the claim is queued
	waited   time.Duration // for the client, without the current wait
	since    time.Time     // when the current wait began; zero if there is none
	writing  bool          // the current wait is for a write
	evicted  time.Time
}

// Claim returns an empty claim for the request that w answers. Release it before the handler returns.
func (p *Pool) Claim(w http.ResponseWriter) *Claim { return &Claim{pool: p, w: w} }

// Release gives the memory back. It may be called again, and on nil.
func (c *Claim) Release() {
	if c != nil && c.pooled {
		c.pool.release(c)
		c.pooled = false
	}
}

// ReserveParsing takes the memory for decoding a document of n bytes: a few copies of its text, and
// a node for each element. The parser must stop at about 100,000 elements.
func (c *Claim) ReserveParsing(ctx context.Context, n int) error {
	if n <= Small {
		return nil
	}
	return c.take(ctx, 3*int64(n)+min(64*int64(n), 16<<20))
}

// Send runs write, which sends a response, so that a client that reads slowly can be evicted like one
// that sends slowly. The claim may be nil.
func (c *Claim) Send(write func() error) error {
	if c == nil || !c.pooled {
		return write()
	}
	c.beginWait(true)
	err := write()
	c.endWait(0)
	return err
}

// take waits until the claim has n more bytes.
func (c *Claim) take(ctx context.Context, n int64) error {
	c.pooled = true
	answered := c.pool.request(c, n)
	select {
	case <-answered:
	default:
		c.await(ctx, answered)
	}
	if c.pool.withdraw(c) {
		return nil
	}
	return errBusy()
}

func (c *Claim) await(ctx context.Context, answered <-chan struct{}) {
	began := time.Now()
	_, limited := ctx.Deadline()
	if !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, MaxWait-c.delayed)
		defer cancel()
	}
	select {
	case <-answered:
	case <-ctx.Done():
	}
	c.delayed += time.Since(began)
}

func errBusy() error {
	return &store.Error{
		Op: "read request", Kind: store.KindUnavailable,
		Hint: "the node has no memory left for request bodies; send the request again, or to another node",
	}
}

func (c *Claim) beginWait(writing bool) {
	c.pool.mu.Lock()
	defer c.pool.mu.Unlock()
	c.since, c.writing = time.Now(), writing
}

// endWait counts n bytes that have arrived, and reports whether the claim was evicted.
func (c *Claim) endWait(n int) (evicted bool) {
	c.pool.mu.Lock()
	defer c.pool.mu.Unlock()
	c.waited, c.since = c.waitedLocked(time.Now()), time.Time{}
	c.received += int64(n)
	return !c.evicted.IsZero()
}

func (c *Claim) waitedLocked(now time.Time) time.Duration {
	if c.since.IsZero() {
		return c.waited
	}
	return c.waited + now.Sub(c.since)
}

// blockedLocked reports whether the request waits for its client or for memory. One that is being
// served is never evicted.
func (c *Claim) blockedLocked() bool { return !c.since.IsZero() || c.answered != nil }

func (c *Claim) answerLocked() {
	close(c.answered)
	c.answered = nil
}

// interruptLocked ends the current wait for the client. Without a connection that is not possible, and
// the request ends when the wait does.
func (c *Claim) interruptLocked() {
	if c.since.IsZero() || c.w == nil {
		return
	}
	conn := http.NewResponseController(c.w)
	if c.writing {
		_ = conn.SetWriteDeadline(c.evicted)
	} else {
		_ = conn.SetReadDeadline(c.evicted)
	}
}
