package retry

import (
	"context"
	"time"

	"github.com/cenkalti/backoff/v7"
)

// Backoff is a sequence of delays that double up to a limit. Create one with [Exponential] or
// [Jittered]. A copy continues independently. It is not safe for concurrent use.
type Backoff struct {
	delays backoff.ExponentialBackOff
}

// Exponential returns the delays first, 2*first, 4*first and so on, up to limit.
func Exponential(first, limit time.Duration) Backoff {
	return Jittered(first, limit, 0)
}

// Jittered is like [Exponential], but replaces each delay d, including the limit, with a random
// one between d*(1-jitter) and d*(1+jitter). This keeps callers that failed together from
// retrying together. jitter must be between 0 and 1.
func Jittered(first, limit time.Duration, jitter float64) Backoff {
	return Backoff{backoff.ExponentialBackOff{
		InitialInterval: first, MaxInterval: limit, Multiplier: 2, RandomizationFactor: jitter,
	}}
}

// Next returns the next delay and advances the sequence.
func (b *Backoff) Next() time.Duration { return b.delays.NextBackOff() }

// Wait sleeps for the next delay or until ctx ends, and returns ctx.Err().
func (b *Backoff) Wait(ctx context.Context) error { return Sleep(ctx, b.Next()) }

// Reset restarts the sequence at the first delay.
func (b *Backoff) Reset() { b.delays.Reset() }

// LimitNext shortens the next delay, before jitter, to at most d. Later delays double from there.
func (b *Backoff) LimitNext(d time.Duration) {
	// The library exposes its position only through NextBackOff, and sets it only through Reset.
	peek := b.delays
	peek.RandomizationFactor = 0
	b.delays.InitialInterval = min(peek.NextBackOff(), d)
	b.delays.Reset()
	b.delays.InitialInterval = peek.InitialInterval
}
