package guard

import (
	"time"

	"github.com/cairn-storage/cairn/internal/lru"
)

// remembered is a set that forgets what was not put in for long. The zero value is empty.
type remembered[K comparable] struct {
	until lru.Map[K, time.Time] // zero: for as long as there is room
}

// put puts k in for a time; 0: for as long as there is room.
func (r *remembered[K]) put(k K, life time.Duration) {
	var until time.Time
	if life != 0 {
		until = time.Now().Add(life)
	}
	r.until.Put(k, until)
}

func (r *remembered[K]) has(k K) bool {
	until, ok := r.until.Get(k)
	return ok && (until.IsZero() || time.Now().Before(until))
}

func (r *remembered[K]) remove(k K) { r.until.Delete(k) }
