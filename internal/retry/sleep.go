// Package retry provides the waits of retry and polling loops: a sleep that ends with its
// context, and exponential backoff.
//
// The loop stays with the caller, who decides which errors are retried and which error is
// returned. Nothing is allocated and no timer is started until the first wait, so a loop whose
// first attempt succeeds costs nothing. Timers are not pooled, so the package works inside
// testing/synctest.
//
// A loop of the server that has no limit on its attempts passes the result of each to a [Task].
// The node's [Tracker] collects them, and the status shows what has made no progress for a minute.
package retry

import (
	"context"
	"time"
)

// Sleep waits until d has passed or ctx ends, and returns ctx.Err().
func Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	return SleepOrWake(ctx, d, nil)
}

// SleepOrWake is like [Sleep], but also returns when it receives from wake, which may be nil.
func SleepOrWake(ctx context.Context, d time.Duration, wake <-chan struct{}) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-wake:
	case <-ctx.Done():
	}
	return ctx.Err()
}
