// Package recent shares a result that may be expensive among callers who prefer an old one to a long wait.
package recent

import (
	"context"
	"sync"
	"time"
)

const (
	// slow is the duration of a computation beyond which callers no longer wait for the next one.
	slow = time.Second
	// rest is how many times its duration lies between a slow computation and the next.
	rest = 4
)

// Value is the last result of a function. The zero value is ready, and may be used concurrently. At
// most one computation runs at a time, and only after a call of Get.
type Value[T any] struct {
	mu      sync.Mutex
	last    *run[T] // that succeeded
	running *run[T]
}

type run[T any] struct {
	value        T
	err          error
	began, ended time.Time
	cancel       context.CancelFunc
	done         chan struct{}
}

// Get returns the result of a computation that ends after the call began. But if the last one was
// slow, it returns that one's result at once, however old, and lets the next run in the background.
func (v *Value[T]) Get(ctx context.Context, compute func(context.Context) (T, error)) (zero T, _ error) {
	v.mu.Lock()
	last, took := v.last, time.Duration(0)
	if last != nil {
		took = last.ended.Sub(last.began)
	}
	if v.running == nil && (took < slow || time.Since(last.ended) >= rest*took) {
		v.startLocked(compute)
	}
	next := v.running
	v.mu.Unlock()
	if took >= slow {
		return last.value, nil
	}
	select {
	case <-next.done:
		return next.value, next.err
	case <-ctx.Done():
		return zero, ctx.Err()
	}
}

func (v *Value[T]) startLocked(compute func(context.Context) (T, error)) {
	ctx, cancel := context.WithCancel(context.Background())
	r := &run[T]{began: time.Now(), cancel: cancel, done: make(chan struct{})}
	v.running = r
	go func() {
		defer close(r.done)
		defer cancel()
		r.value, r.err = compute(ctx)
		r.ended = time.Now()
		v.mu.Lock()
		defer v.mu.Unlock()
		v.running, v.last = nil, r
		if r.err != nil {
			v.last = nil // so that the next caller waits, and learns of the failure
		}
	}()
}

// Stop cancels a running computation and waits for it.
func (v *Value[T]) Stop() {
	v.mu.Lock()
	r := v.running
	v.mu.Unlock()
	if r != nil {
		r.cancel()
		<-r.done
	}
}
