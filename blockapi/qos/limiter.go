package qos

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	// slack is how much of a second's I/O a volume may do at once after it was
	// idle.
	slack = 0.04
	// tolerance is a wait that is not worth a timer: its debt stays.
	tolerance = time.Millisecond
)

// Limiter delays the I/O of one volume, over all who use it. Its methods may be
// called concurrently.
type Limiter struct {
	mu      sync.Mutex
	ios     bucket
	bytes   bucket
	credits bucket // without a rate: the volume does not burst
	byBytes bool   // credits are bytes, not I/Os
	size    int64  // of an I/O that counts as one, at most
	runs    runs
}

// New returns the limiter of a volume that has all its credits.
func New(s *machine.Spec) *Limiter {
	l := &Limiter{}
	l.Set(s)
	return l
}

// Set changes the limits to those of s. The balance stays what it is; a volume
// that had none has all its credits.
func (l *Limiter) Set(s *machine.Spec) {
	p := s.Performance()
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	balance := l.balanceLocked(now)
	l.ios.limit(now, float64(p.BurstIOPS))
	l.bytes.limit(now, float64(p.BurstThroughput))
	l.credits = bucket{rate: float64(p.Earn), size: float64(p.Credits), level: balance * float64(p.Credits), at: now}
	l.byBytes, l.size = p.ByBytes, 256<<10
	if s.Type == machine.TypeST1 || s.Type == machine.TypeSC1 {
		l.size = 1 << 20
	}
}

// Balance returns which share of its credits the volume has, 0 to 1. One that does
// not burst has 1.
func (l *Limiter) Balance() float64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.balanceLocked(time.Now())
}

func (l *Limiter) balanceLocked(now time.Time) float64 {
	if l.credits.rate == 0 {
		return 1
	}
	l.credits.fill(now)
	return max(0, l.credits.level/l.credits.size)
}

// SetBalance is for a volume that was limited elsewhere before.
func (l *Limiter) SetBalance(share float64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.credits.level, l.credits.at = min(max(share, 0), 1)*l.credits.size, time.Now()
}

// Wait returns when n bytes at off may be read or written. Its error is that of
// ctx; the I/O then cost nothing.
func (l *Limiter) Wait(ctx context.Context, write bool, off, n int64) error {
	l.mu.Lock()
	ios := l.runs.count(write, off, n, l.size)
	return l.waitLocked(ctx, ios, n)
}

// WaitOne returns when an I/O without data may be done.
func (l *Limiter) WaitOne(ctx context.Context) error {
	l.mu.Lock()
	return l.waitLocked(ctx, 1, 0)
}

// waitLocked pays and unlocks.
func (l *Limiter) waitLocked(ctx context.Context, ios, bytes int64) error {
	wait := l.takeLocked(float64(ios), float64(bytes))
	l.mu.Unlock()
	if wait < tolerance {
		return nil
	}
	err := retry.Sleep(ctx, wait)
	if err != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.takeLocked(-float64(ios), -float64(bytes))
	}
	return err
}

// takeLocked charges an I/O and returns how long it must wait.
func (l *Limiter) takeLocked(ios, bytes float64) time.Duration {
	now := time.Now()
	credits := ios
	if l.byBytes {
		credits = bytes
	}
	return max(l.ios.take(now, ios), l.bytes.take(now, bytes), l.credits.take(now, credits))
}
