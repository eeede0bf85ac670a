package host

import (
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	// cleanEvery is how often places are looked at that nobody uses.
	cleanEvery = 30 * time.Second
	// idleFor is how long a volume without devices here must have had no requests
	// before it is flushed and given up.
	idleFor = 5 * time.Minute
)

// clean gives up what nobody uses.
func (h *Host) clean() {
	for range retry.Ticks(h.life, cleanEvery) {
		for _, p := range h.all() {
			if s := p.site.Load(); s != nil && h.unused(p) {
				p.letGo(s)
			}
			p.followClients()
			h.forget(p)
		}
	}
}

// unused reports whether no device here is open on the volume.
func (h *Host) unused(p *place) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return p.users == 0
}

func (p *place) letGo(s *site) {
	switch {
	case s.remote != nil:
		p.site.CompareAndSwap(s, nil)
	case s.own.counts.quietFor() >= idleFor:
		if err := p.giveUp(p.host.life, s, false); err != nil && err != errElsewhere {
			p.host.log.Warn("cannot flush an idle volume; its next owner will flush it", "volume", p.id, "err", err)
		}
	}
}

// forget drops a place that has nothing to remember.
func (h *Host) forget(p *place) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if p.users == 0 && p.empty() {
		delete(h.mu.places, p.id)
		p.unowned.close(nil)
	}
}

// empty reports whether a new place would be the same. Credits that are not full
// are worth remembering: else a volume got new ones by pausing.
func (p *place) empty() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.site.Load() == nil && p.mu.task == nil && time.Since(p.mu.released) > releasedFor &&
		(p.mu.limit == nil || p.mu.limit.Balance() == 1)
}
