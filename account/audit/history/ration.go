package history

import (
	"sync"
	"time"
)

// Ration is how much of the history one kind of call may take: a token bucket of bytes.
type Ration struct{ PerSecond, Burst float64 }

// Rations keeps floods out of the history. The zero value is ready; its methods may be called
// concurrently.
type Rations struct {
	mu      sync.Mutex
	buckets map[string]*bucket
}

type bucket struct {
	bytes   float64 // may be negative, by one record
	at      time.Time
	omitted int
}

// Admit reports whether there is something left of a key's ration, and if so, how often there was
// not since the last time. Keys are remembered, so clients must not choose them.
func (r *Rations) Admit(key string, of Ration, now time.Time) (omitted int, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	b := r.buckets[key]
	if b == nil {
		if r.buckets == nil {
			r.buckets = map[string]*bucket{}
		}
		b = &bucket{bytes: of.Burst, at: now}
		r.buckets[key] = b
	}
	if now.After(b.at) {
		b.bytes, b.at = min(of.Burst, b.bytes+now.Sub(b.at).Seconds()*of.PerSecond), now
	}
	if b.bytes <= 0 {
		b.omitted++
		return 0, false
	}
	omitted, b.omitted = b.omitted, 0
	return omitted, true
}

// Spend takes the size of a record that was admitted from its ration.
func (r *Rations) Spend(key string, size int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.buckets[key].bytes -= float64(size)
}
