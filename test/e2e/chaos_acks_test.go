package e2e

import (
	"sync"
	"time"
)

// acks measures acknowledgements: how many, how slow the slowest was, and the
// longest time without one. That is taken for each bucket, whose keys belong to one
// metadata group, or for each program with files: others do not hide it.
type acks struct {
	mu      sync.Mutex
	last    map[string]time.Time
	count   int
	gap     time.Duration
	silent  string
	slowest time.Duration
}

// measured is what acks saw between two calls of cut, and how often clients tried again.
type measured struct {
	writes, retries int
	gap, slowest    time.Duration
	silent          string // the bucket of the gap
}

func newAcks() *acks { return &acks{last: map[string]time.Time{}} }

// expect starts the first gap of each name, so that one that is never acknowledged is noticed.
func (a *acks) expect(names ...string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, name := range names {
		a.last[name] = time.Now()
	}
}

// add notes the acknowledgement of a write that was begun at began.
func (a *acks) add(bucket string, began time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Now()
	a.gapLocked(bucket, now)
	a.last[bucket] = now
	a.count++
	a.slowest = max(a.slowest, now.Sub(began))
}

func (a *acks) gapLocked(bucket string, now time.Time) {
	if last, ok := a.last[bucket]; ok {
		if gap := now.Sub(last); gap > a.gap {
			a.gap, a.silent = gap, bucket
		}
	}
}

// restart has open gaps begin now: what was excused is not the next fault's.
func (a *acks) restart() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for bucket := range a.last {
		a.last[bucket] = time.Now()
	}
}

// cut returns what was measured since the last cut. A gap that is open counts up
// to now, and goes on.
func (a *acks) cut() measured {
	a.mu.Lock()
	defer a.mu.Unlock()
	for bucket := range a.last {
		a.gapLocked(bucket, time.Now())
	}
	m := measured{writes: a.count, gap: a.gap, slowest: a.slowest, silent: a.silent}
	a.count, a.gap, a.slowest, a.silent = 0, 0, 0, ""
	return m
}
