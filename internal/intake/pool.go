package intake

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

// The pools of the process. [SetMemory] sizes them.
var (
	Documents = NewPool(64 << 20) // XML, JSON, forms, and the commands of mounts
	Anonymous = NewPool(16 << 20) // the same, before their sender is known
	Payloads  = NewPool(64 << 20) // file and volume data
)

// SetMemory gives Documents and Payloads size bytes each, and Anonymous a quarter of that.
func SetMemory(size int64) {
	Documents.resize(size)
	Anonymous.resize(size / 4)
	Payloads.resize(size)
}

const (
	// grace is how long a client may keep its request waiting before it counts as slow.
	grace = time.Second
	// recheck is how often a pool with waiting claims looks for clients that have become slow.
	recheck = 100 * time.Millisecond
)

// Pool is memory that claims share. Its methods may be called concurrently.
type Pool struct {
	mu        sync.Mutex
	size      int64
	used      int64
	holders   map[*Claim]struct{}
	queue     []*Claim // in the order of arrival
	overdrawn *Claim   // what it takes beyond the pool is not in used
	timer     *time.Timer
}

// NewPool returns a pool of size bytes.
func NewPool(size int64) *Pool { return &Pool{size: size, holders: map[*Claim]struct{}{}} }

// Used returns the bytes that claims hold, without what one of them holds beyond the pool.
func (p *Pool) Used() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.used
}

func (p *Pool) resize(size int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.size = size
	p.dispatchLocked()
}

// takeSpare takes n bytes if that leaves half of the pool free.
func (p *Pool) takeSpare(c *Claim, n int64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.queue) > 0 || p.used+n > p.size/2 {
		return false
	}
	p.grantLocked(c, n)
	return true
}

// request asks for n bytes. The channel is closed when c has them or is evicted.
func (p *Pool) request(c *Claim, n int64) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	answered := make(chan struct{})
	c.wants, c.answered = n, answered
	if c == p.overdrawn {
		c.answerLocked()
		return answered
	}
	p.queue = append(p.queue, c)
	p.dispatchLocked()
	return answered
}

// withdraw ends the request of c, and reports whether it had been granted.
func (p *Pool) withdraw(c *Claim) (granted bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.answered == nil {
		return c.evicted.IsZero()
	}
	p.dequeueLocked(c)
	p.dispatchLocked()
	return false
}

func (p *Pool) release(c *Claim) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.used -= c.held
	c.held = 0
	delete(p.holders, c)
	if p.overdrawn == c {
		p.overdrawn = nil
	}
	p.dispatchLocked()
}

func (p *Pool) grantLocked(c *Claim, n int64) {
	p.holders[c] = struct{}{}
	p.used += n
	c.held += n
}

func (p *Pool) dequeueLocked(c *Claim) {
	p.queue = slices.DeleteFunc(p.queue, func(other *Claim) bool { return other == c })
	c.answerLocked()
}

// dispatchLocked serves the waiting claims in their order, and makes room for the first that stays.
func (p *Pool) dispatchLocked() {
	for len(p.queue) > 0 {
		c := slices.MinFunc(p.queue, servedBefore)
		switch {
		case p.used+c.wants <= p.size:
			p.grantLocked(c, c.wants)
		case p.overdrawn == nil:
			p.overdrawn = c
			p.grantLocked(c, 0)
		default:
			p.evictForLocked(c)
			p.recheckLocked()
			return
		}
		p.dequeueLocked(c)
	}
	if p.timer != nil {
		p.timer.Stop()
		p.timer = nil
	}
}

// servedBefore puts the claims of slow clients last, then small bodies first, then the most complete.
func servedBefore(a, b *Claim) int {
	slow := func(c *Claim) time.Duration { return min(c.waited/grace, 1) }
	return cmp.Or(cmp.Compare(slow(a), slow(b)), cmp.Compare(a.size, b.size), cmp.Compare(b.received, a.received))
}

func (p *Pool) recheckLocked() {
	if p.timer != nil {
		return
	}
	p.timer = time.AfterFunc(recheck, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.timer = nil
		p.dispatchLocked()
	})
}

// evictForLocked ends the requests of clients much slower than that of c, until c will fit.
// Taking those that have received least lets some finish even if all clients are slow.
func (p *Pool) evictForLocked(c *Claim) {
	now := time.Now()
	lacking := p.used + c.wants - p.size
	frees := func(h *Claim) int64 {
		if h == p.overdrawn {
			return c.wants
		}
		return h.held
	}
	var slow []*Claim
	for h := range p.holders {
		switch {
		case !h.evicted.IsZero():
			h.interruptLocked() // the handler may have moved its deadline meanwhile
			if now.Sub(h.evicted) < grace {
				lacking -= frees(h)
			}
		case h.blockedLocked() && h.waitedLocked(now) > grace+4*c.waited:
			slow = append(slow, h)
		}
	}
	slices.SortFunc(slow, func(a, b *Claim) int { return cmp.Compare(a.received, b.received) })
	for _, h := range slow {
		if lacking <= 0 {
			return
		}
		lacking -= frees(h)
		h.evicted = now
		h.interruptLocked()
		if h.answered != nil {
			p.dequeueLocked(h)
		}
	}
}
