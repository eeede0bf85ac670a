package session

import (
	"net/netip"
	"sync"
	"time"
)

const (
	// An address may fail Burst times at once, and then once in each Interval.
	Burst    = 10
	Interval = 6 * time.Second

	maxAddresses = 10_000
)

// Limit counts the failed sign-ins of each client address; of IPv6, of each /64. The zero value is
// ready, and it may be used concurrently.
type Limit struct {
	mu sync.Mutex
	// cleared is when an address will have its whole burst again.
	cleared map[netip.Prefix]time.Time
}

// Begin charges an attempt in advance, so that concurrent ones count too. If ok is false, the
// attempt must not be made. Call succeeded to take the charge back.
func (l *Limit) Begin(remoteAddr string, now time.Time) (succeeded func(), ok bool) {
	from, _ := netip.ParseAddrPort(remoteAddr) // all that is no address counts as one
	addr := from.Addr().Unmap().WithZone("")
	network, _ := addr.Prefix(min(addr.BitLen(), 64))
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cleared == nil || len(l.cleared) >= maxAddresses {
		l.shrink(now)
	}
	cleared := l.cleared[network]
	if cleared.Before(now) {
		cleared = now
	}
	if cleared.Sub(now) > (Burst-1)*Interval {
		return nil, false
	}
	l.cleared[network] = cleared.Add(Interval)
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.cleared[network] = l.cleared[network].Add(-Interval)
	}, true
}

// shrink keeps up to half of the limit, of those that have failures left.
func (l *Limit) shrink(now time.Time) {
	kept := map[netip.Prefix]time.Time{}
	for network, cleared := range l.cleared {
		if cleared.After(now) && len(kept) < maxAddresses/2 {
			kept[network] = cleared
		}
	}
	l.cleared = kept
}
