package workload

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
)

// throttleFactor is how many times longer a throttled client rests.
const throttleFactor = 20

// Throttle slows clients down while a run waits for the cluster. On a host that is short of CPU,
// they would otherwise starve the repair, and add data that makes the next one longer.
// A nil Throttle never slows them down.
type Throttle struct {
	// After is how long clients work at full speed after [Throttle.Reset]; 0 means forever.
	After time.Duration

	reset atomic.Pointer[time.Time]
}

// Reset returns the clients to full speed.
func (t *Throttle) Reset() {
	now := time.Now()
	t.reset.Store(&now)
}

func (t *Throttle) active() bool {
	if t == nil || t.After == 0 {
		return false
	}
	reset := t.reset.Load()
	return reset != nil && time.Since(*reset) > t.After
}

// rest sleeps for d, and repeats that while the throttle is active.
func (t *Throttle) rest(ctx context.Context, d time.Duration) error {
	for range throttleFactor {
		if err := retry.Sleep(ctx, d); err != nil || !t.active() {
			return err
		}
	}
	return nil
}
