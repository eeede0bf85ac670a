package blob

import (
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/placement"
)

const (
	// A window ends once it has minSamples; one that takes longer than maxWindow for
	// that is dropped. It keeps the newest maxSamples.
	minSamples = 20
	maxSamples = 2048
	maxWindow  = 10 * time.Second
	// usualWindows is about how many windows the usual p99 is the mean of.
	usualWindows = 32
)

// latencies compares the p99 of puts and gets with what it usually is.
type latencies struct {
	mu      sync.Mutex
	ring    [maxSamples]time.Duration
	n       int       // samples of this window
	began   time.Time // of this window
	usual   time.Duration
	learned int    // windows in usual
	percent uint32 // of the last window
}

// Slowdown returns the recent p99 of this client's puts and gets, in percent of what it is
// while no slot moves: 100 if that is not known, and 0 if there are hardly any. Call it about once a second.
func (c *Client) Slowdown() uint32 {
	return c.latencies.slowdown(func() bool {
		return !slices.ContainsFunc(c.view.PGs(), func(pg *placement.PG) bool { return pg.Moving() > 0 || pg.Target != nil })
	})
}

func (l *latencies) add(began time.Time) {
	took := time.Since(began)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ring[l.n%maxSamples] = took
	l.n++
}

// slowdown ends the window if it is due, and learns from it if the cluster is calm.
func (l *latencies) slowdown(calm func() bool) uint32 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.n < minSamples && time.Since(l.began) < maxWindow {
		return l.percent
	}
	window := l.ring[:min(l.n, maxSamples)]
	l.n, l.began, l.percent = 0, time.Now(), 0
	if len(window) < minSamples {
		return 0
	}
	slices.Sort(window)
	p99 := window[len(window)*99/100]
	if l.percent = 100; l.usual > 0 {
		l.percent = uint32(min(max(100*p99/l.usual, 1), 1e6))
	}
	if calm() {
		if l.usual > 0 {
			p99 = min(p99, 2*l.usual) // the stall of a failure must not excuse its repair
		}
		l.learned = min(l.learned+1, usualWindows)
		l.usual += (p99 - l.usual) / time.Duration(l.learned)
	}
	return l.percent
}
