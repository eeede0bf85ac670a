package raftgroup

import (
	"sync"

	"github.com/cairn-storage/cairn/internal/stack"
)

// tasks tracks goroutines, so that an owner can wait for them when it closes.
type tasks struct {
	mu     sync.Mutex
	closed bool
	wg     sync.WaitGroup
}

// run runs fn on a goroutine, unless the owner is closed; it reports whether it
// did.
func (t *tasks) run(fn func()) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return false
	}
	t.wg.Go(func() {
		stack.Grow()
		fn()
	})
	return true
}

// close refuses new goroutines and waits for those that run.
func (t *tasks) close() {
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	t.wg.Wait()
}
