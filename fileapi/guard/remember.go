package guard

import (
	"sync"
	"time"
)

// kept is how many things are remembered before the older half is forgotten.
const kept = 1 << 17

// remembered is a set that forgets what was not put in for long. The zero value is empty.
type remembered[K comparable] struct {
	mu       sync.Mutex
	now, old map[K]time.Time // until when; zero: for as long as there is room
}

// put puts k in for a time; 0: for as long as there is room.
func (r *remembered[K]) put(k K, life time.Duration) {
	var until time.Time
	if life != 0 {
		until = time.Now().Add(life)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.keepLocked(k, until)
}

func (r *remembered[K]) has(k K) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	until, ok := r.now[k]
	if !ok {
		if until, ok = r.old[k]; ok {
			r.keepLocked(k, until)
		}
	}
	return ok && (until.IsZero() || time.Now().Before(until))
}

func (r *remembered[K]) remove(k K) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.now, k)
	delete(r.old, k)
}

func (r *remembered[K]) keepLocked(k K, until time.Time) {
	if r.now == nil || len(r.now) >= kept {
		r.now, r.old = map[K]time.Time{}, r.now
	}
	r.now[k] = until
}
