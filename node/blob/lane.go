package blob

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

const (
	// laneWidth is how many small puts run at a time before further ones wait for a shared pack.
	laneWidth = 2
	// minCrowd is from how many writers at a time a pack waits for as many to come back.
	minCrowd = 4
	// A pack waits for them lingerPuts times as long as the last put took, within these bounds.
	lingerPuts           = 3
	minLinger, maxLinger = time.Millisecond, 100 * time.Millisecond
	// maxBehind is how long a pack waits for running puts, which a dead disk may hold up.
	maxBehind = 100 * time.Millisecond
	// packTimeout bounds the put of a shared pack, which no single writer may cancel.
	packTimeout = 30 * time.Second
)

// lane lets the concurrent small puts of one class share packs. A put that finds it idle starts at once.
type lane struct {
	mu      sync.Mutex
	open    *sharedPack // takes the writers that have to wait; nil: none does
	running int         // puts
	writers int         // in those, and in open
	crowd   int         // writers when the last put ended
	until   time.Time   // when it is given up to wait for that many
}

// sharedPack is a pack and its outcome. If that has neither receipts nor an error, each writer is on its own.
type sharedPack struct {
	Pack
	of       []store.NS // each member
	company  map[store.NS]uint8
	timer    *time.Timer
	start    chan struct{}
	done     chan struct{}
	receipts []store.Placed
	err      error
}

// packs reports whether a put may share a pack.
func (c *Client) packs(ctx context.Context, o store.Owner, class store.Class, n int) bool {
	return n > 0 && n < store.SmallBlob && len(o.Key) <= maxOwnerKey && class.Known() &&
		slices.Contains(c.packed, o.NS.Kind()) && !capacity.UsesReserve(ctx)
}

// putSmall stores a payload alone, or in a pack with others.
func (c *Client) putSmall(ctx context.Context, o store.Owner, class store.Class, payload []byte) (store.Placed, error) {
	l := &c.lanes[class]
	p, number := l.join(o, payload, func(p *sharedPack) { c.running.Go(func() { c.putShared(l, class, p) }) })
	if p == nil {
		defer l.ended(1, time.Now())
		return c.putAlone(ctx, o, class, payload)
	}
	select {
	case <-p.done:
	case <-ctx.Done():
		return store.Placed{}, &store.Error{Op: "put blob", Kind: store.KindOf(ctx.Err()), Err: ctx.Err()}
	}
	switch {
	case p.err != nil:
		return store.Placed{}, p.err
	case p.receipts == nil:
		defer l.ended(l.resume(), time.Now())
		return c.putAlone(ctx, o, class, payload)
	}
	return p.receipts[number], nil
}

// putShared stores a pack when its turn has come.
func (c *Client) putShared(l *lane, class store.Class, p *sharedPack) {
	<-p.start
	defer close(p.done)
	defer p.Free()
	defer l.ended(len(p.members), time.Now())
	if len(p.members) == 1 {
		return
	}
	ctx, cancel := context.WithTimeout(c.life, packTimeout)
	defer cancel()
	var full bool
	p.receipts, full, p.err = c.putPack(ctx, class, &p.Pack)
	if full || errors.Is(p.err, errNoPackID) {
		p.err = nil
	}
	for i := range p.receipts {
		if n := p.company[p.of[i]]; n >= minCrowd {
			p.receipts[i].Company = n
		}
	}
}

// join adds a payload to the open pack, and calls opened if that is new. It returns nil if the caller
// is to put the payload now.
func (l *lane) join(o store.Owner, payload []byte, opened func(*sharedPack)) (*sharedPack, int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writers++
	if l.open == nil && l.dueLocked(1) {
		l.running++
		return nil, 0
	}
	if l.open != nil && !l.open.Fits(o, len(payload)) {
		l.startLocked()
	}
	if l.open == nil {
		p := &sharedPack{company: map[store.NS]uint8{}, start: make(chan struct{}), done: make(chan struct{})}
		l.open, p.timer = p, time.AfterFunc(l.patienceLocked(), func() { l.expire(p) })
		opened(p)
	}
	p := l.open
	number := p.Add(o, payload)
	p.of = append(p.of, o.NS)
	p.company[o.NS]++
	if l.dueLocked(number + 1) {
		l.startLocked()
	}
	return p, number
}

// dueLocked reports whether a put of so many members is to start now.
func (l *lane) dueLocked(members int) bool {
	if l.crowd < minCrowd {
		return l.running < laneWidth
	}
	return l.running == 0 && (members >= l.crowd || !time.Now().Before(l.until))
}

func (l *lane) patienceLocked() time.Duration {
	if l.running > 0 {
		return maxBehind
	}
	return time.Until(l.until)
}

func (l *lane) startLocked() {
	l.open.timer.Stop()
	close(l.open.start)
	l.open = nil
	l.running++
}

func (l *lane) expire(p *sharedPack) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open == p {
		l.startLocked()
	}
}

// resume counts the put of a writer that has left its pack, and returns 1.
func (l *lane) resume() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.running++
	l.writers++
	return 1
}

// ended is called after each put.
func (l *lane) ended(members int, began time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.crowd, l.until = l.writers, time.Now().Add(min(max(lingerPuts*time.Since(began), minLinger), maxLinger))
	l.running--
	l.writers -= members
	switch {
	case l.open == nil:
	case l.dueLocked(len(l.open.members)):
		l.startLocked()
	case l.running == 0:
		l.open.timer.Reset(l.patienceLocked())
	}
}
