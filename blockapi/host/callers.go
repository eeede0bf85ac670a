package host

import (
	"context"
	"sync"

	"github.com/cairn-storage/cairn/store"
)

// callers keeps the sessions of the processes that send requests to a volume here.
// The first request of a new session waits until those of the sessions before it
// have ended, and no request of an older session is let in after it. So a request
// that its sender has given up and sent again cannot take effect behind the second
// one, wherever on the way it was.
type callers struct {
	mu   sync.Mutex
	last map[string]*caller
}

// caller is one process.
type caller struct {
	session uint64
	running int           // requests of the session
	old     int           // requests of older ones
	drained chan struct{} // closed when old is 0; nil if nobody waits for it
}

// Reasons why a process does not take a request: it was not carried out.
const (
	reasonElsewhere = "elsewhere" // the process does not own the volume, or in another epoch
	reasonSession   = "session"   // the session has been replaced
	reasonReleased  = "released"  // the volume was released for good; clients must leave
)

func refusal(reason string) error {
	return &store.Error{Op: "use volume", Kind: store.KindUnavailable, Reason: reason}
}

// enter lets a request in. It must leave with the same arguments.
func (c *callers) enter(ctx context.Context, from string, session uint64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	x := c.last[from]
	if x == nil {
		x = &caller{}
		c.last[from] = x
	}
	for {
		if session < x.session {
			return refusal(reasonSession)
		}
		if session > x.session {
			x.session, x.old, x.running = session, x.old+x.running, 0
		}
		if x.old == 0 {
			x.running++
			return nil
		}
		if x.drained == nil {
			x.drained = make(chan struct{})
		}
		drained := x.drained
		c.mu.Unlock()
		select {
		case <-drained:
		case <-ctx.Done():
		}
		c.mu.Lock()
		if err := ctx.Err(); err != nil {
			return err
		}
	}
}

func (c *callers) leave(from string, session uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	x := c.last[from]
	if session == x.session {
		x.running--
		return
	}
	if x.old--; x.old == 0 && x.drained != nil {
		close(x.drained)
		x.drained = nil
	}
}
