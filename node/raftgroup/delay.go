package raftgroup

import (
	"slices"
	"sync"
	"time"
)

// delayClock measures for how long operations of one kind have been late: the time of those that
// were slow since the last quick one, and that of the oldest that is still running.
type delayClock struct {
	slow time.Duration // what an operation may take; set before the first

	mu      sync.Mutex
	running []time.Time // when each began, the oldest first
	late    time.Duration
	ended   time.Time // the last slow one; time before it is in late
}

// delayMemory is after how many times slow a pause ends a series of slow operations.
const delayMemory = 10

// begin notes an operation. Pass its result to end.
func (c *delayClock) begin() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expireLocked()
	now := time.Now()
	c.running = append(c.running, now)
	return now
}

func (c *delayClock) end(began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.Index(c.running, began)
	c.running = slices.Delete(c.running, i, i+1)
	if time.Since(began) < c.slow {
		c.late, c.ended = 0, time.Time{}
		return
	}
	c.late += c.uncountedLocked(began)
	c.ended = time.Now()
}

func (c *delayClock) expireLocked() {
	if c.late > 0 && len(c.running) == 0 && time.Since(c.ended) > delayMemory*c.slow {
		c.late = 0
	}
}

func (c *delayClock) uncountedLocked(began time.Time) time.Duration {
	return min(time.Since(began), time.Since(c.ended))
}

func (c *delayClock) delay() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expireLocked()
	if len(c.running) == 0 {
		return c.late
	}
	return c.late + c.uncountedLocked(c.running[0])
}

// forget drops the time of the operations that have ended.
func (c *delayClock) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.late = 0
}
