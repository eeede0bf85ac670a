package mount

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

const (
	// groupTick is the resolution of group time.
	groupTick = time.Millisecond
	// driftDivisor bounds how fast the host's clock drifts from group time: 50 ppm.
	driftDivisor = 20_000
	// maxLead is how far a timestamp may be ahead of group time, and so the longest wait for it.
	maxLead = 100 * time.Millisecond
	// waitsPerSample is how many queued commits wait for their timestamps before group time is sampled.
	waitsPerSample   = 6
	samplesPerSecond = 4
	sampleBurst      = 64
)

// clock gives the timestamps of changes that are committed later, such as buffered writes. They must
// keep the order of events between hosts, or make(1) misses a change.
//
// Each reply that carries group time bounds the offset to the host's clock from both sides. A
// timestamp uses the upper bound, so it is not before anything that has already happened. A change
// is acknowledged only when the lower bound has reached its timestamp, so it is not after anything
// that happens next. After many replies the bounds are about one commit apart, which the commit itself
// uses up. After few they are a tick or two wider.
type clock struct {
	mu        sync.Mutex
	low, high time.Duration // bounds of group time minus the host's time
	measured  time.Time     // when they were last narrowed; zero: never
	last      int64         // the latest timestamp given
}

// observe takes the group time, in nanoseconds, of a command that was sent at began and has just
// been answered.
func (c *clock) observe(began time.Time, group int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	low := time.Duration(group - now.UnixNano())
	high := time.Duration(group-began.UnixNano()) + groupTick - 1
	drift := now.Sub(c.measured) / driftDivisor
	oldLow, oldHigh := c.low-drift, c.high+drift
	if !c.measured.IsZero() && low <= oldHigh && oldLow <= high {
		low, high = max(low, oldLow), min(high, oldHigh)
	} else if c.last > now.UnixNano()+int64(high+maxLead) {
		c.last = 0 // one of the clocks was set
	}
	c.low, c.high, c.measured = low, min(high, low+maxLead), now
}

// now returns the timestamp for a change, in nanoseconds. Like group time it has whole milliseconds
// and does not decrease.
func (c *clock) now() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = max(c.last, time.Now().Add(c.high).Truncate(groupTick).UnixNano())
	return c.last
}

// await returns when group time has surely reached a timestamp. One that is too far ahead stems from
// a clock that has been set back since, and is not waited for.
func (c *clock) await(stamp int64) (waited bool) {
	if lead := time.Duration(stamp - time.Now().Add(c.offset()).UnixNano()); lead > 0 && lead <= maxLead {
		time.Sleep(lead)
		return true
	}
	return false
}

// offset returns the lower bound.
func (c *clock) offset() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.low
}

// assume sets the offset that holds until the first reply.
func (c *clock) assume(offset time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.low, c.high = offset, offset
}

// awaitQueued waits for the timestamp of a queued commit. The replies to those carry no group time,
// so repeated waits ask for a sample.
func (s *session) awaitQueued(stamp int64) {
	if !s.clock.await(stamp) {
		return
	}
	select {
	case s.waited <- struct{}{}:
	default:
	}
}

// sampleClock narrows the clock's bounds with plain renewals. Their rate is limited because they do
// not always help: in a split filesystem, the root's range may be slower than the one that commits.
func (s *session) sampleClock(life context.Context) {
	limit := rate.NewLimiter(samplesPerSecond, sampleBurst)
	for waits := 1; ; waits++ {
		select {
		case <-s.waited:
		case <-life.Done():
			return
		}
		if waits%waitsPerSample != 0 || !limit.Allow() {
			continue
		}
		// Waits end at the same point of each tick, but the two bounds need samples from its two ends.
		time.Sleep(rand.N(2 * groupTick))
		began := time.Now()
		r, err := s.fs.rows.Renew(s.fs.ctx, &machine.Renew{Session: s.id()})
		if err == nil {
			s.clock.observe(began, r.Now.Std().UnixNano())
		}
		s.stir() // a plain renewal ends a rest
	}
}
