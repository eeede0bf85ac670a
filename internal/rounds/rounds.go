// Package rounds has many callers share one call: those that come while a call
// runs wait for the next one, which is for all of them. A caller gets the result
// of a call that began after it came, so the call covers all that was done before.
package rounds

import (
	"context"
	"sync"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/stack"
)

// Rounds shares the calls of one function. Make one with [New].
type Rounds struct {
	call func() error

	mu      sync.Mutex
	next    *round // gathers callers; nil: there are none
	running bool
	done    parallel.Group
}

type round struct {
	over chan struct{}
	err  error // valid when over is closed
}

// New returns the rounds of a function, of which one runs at a time.
func New(call func() error) *Rounds { return &Rounds{call: call} }

// Do waits for a call that begins now or later, however many wait for it. If ctx
// ends first, the call goes on. If it has already ended, no call begins.
func (r *Rounds) Do(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	x := r.join()
	select {
	case <-x.over:
		return x.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Start has a call begin without waiting for it.
func (r *Rounds) Start() { r.join() }

func (r *Rounds) join() *round {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.next == nil {
		r.next = &round{over: make(chan struct{})}
	}
	x := r.next
	if !r.running {
		r.running = true
		r.done.Go(r.run)
	}
	return x
}

// run makes calls while somebody waits for one.
func (r *Rounds) run() {
	stack.Grow()
	for x := r.take(); x != nil; x = r.take() {
		x.err = r.call()
		close(x.over)
	}
}

func (r *Rounds) take() *round {
	r.mu.Lock()
	defer r.mu.Unlock()
	x := r.next
	r.next, r.running = nil, x != nil
	return x
}

// Wait returns when no call runs and nobody waits for one.
func (r *Rounds) Wait() { r.done.Wait() }
