package upload

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/store"
)

const (
	// A pace is how many of the largest blobs a node sends at a time. Below 1, it rests between them.
	minPace, maxPace = 0.1, 4
	maxSending       = maxPace * store.MaxBlob
	maxRest          = time.Second
	// Each second the pace falls if the clients' slowdown is above maxSlowdown, and else rises.
	maxSlowdown = 130
	fall, rise  = 0.6, 1.1
	// After idleTime without uploads the pace starts at its minimum, because the slowdown shows late.
	idleTime = time.Minute
	// rowsBetweenRests is in bytes.
	rowsBetweenRests = 1 << 20
)

// throttle bounds the memory of a node's uploads, and makes them yield to clients.
type throttle struct {
	slowdown func() uint32
	sending  *semaphore.Weighted

	mu       sync.Mutex
	current  float64
	adjusted time.Time
}

func newThrottle(slowdown func() uint32) *throttle {
	return &throttle{slowdown: slowdown, sending: semaphore.NewWeighted(maxSending)}
}

func (t *throttle) pace() float64 {
	slowdown := t.slowdown()
	if slowdown == 0 { // there are no clients
		return maxPace
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch age := time.Since(t.adjusted); {
	case age < time.Second:
		return t.current
	case age > idleTime:
		t.current = minPace
	case slowdown > maxSlowdown:
		t.current = max(t.current*fall, minPace)
	default:
		t.current = min(t.current*rise, maxPace)
	}
	t.adjusted = time.Now()
	return t.current
}

// rest follows work that began at a time.
func (t *throttle) rest(ctx context.Context, began time.Time) {
	if pace := t.pace(); pace < 1 {
		_ = retry.Sleep(ctx, min(time.Duration(float64(time.Since(began))*(1/pace-1)), maxRest)) // the caller sees the context
	}
}

// admit waits until a blob may be sent. Call done afterwards.
func (t *throttle) admit(ctx context.Context, size int64) (done func(), err error) {
	weight := min(int64(float64(size)*maxPace/t.pace()), maxSending) // small blobs always overlap
	if err := t.sending.Acquire(ctx, weight); err != nil {
		return nil, err
	}
	began := time.Now()
	return func() {
		t.rest(ctx, began)
		t.sending.Release(weight)
	}, nil
}

// paced returns visit with rests.
func (t *throttle) paced(ctx context.Context, visit meta.RowFunc) meta.RowFunc {
	began, size := time.Now(), 0
	return func(key, value []byte) error {
		size += len(key) + len(value)
		if size > rowsBetweenRests {
			t.rest(ctx, began)
			began = time.Now()
			size = 0
		}
		return visit(key, value)
	}
}
