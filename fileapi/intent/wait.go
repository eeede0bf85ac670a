package intent

import (
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// A request that met a lock is repeated after these pauses.
	firstPause = time.Millisecond
	mostPause  = 50 * time.Millisecond
	// askEvery is how long a request waits before it asks whether a task has ended, and again after each "no".
	askEvery = 100 * time.Millisecond
)

// obstacle is what a request knows of an attempt or a reservation that has been in its way. It is kept to the
// request's end, because waiters meet each other's locks between two meetings with the one that stops them all.
type obstacle struct {
	since time.Time
	// ended says that its task has. Most tasks release their locks first, so only one that is met afterwards is abandoned.
	ended bool
}

// await gives an intent or a reservation time to end, or ends it if it is abandoned or has had enough.
func (c *caller) await(l *locked) error {
	store.ReportProgress(c.ctx) // on another node, the request would lose its turn
	if c.waiting != nil {
		c.waiting()
	}
	o := c.meet(l.owner())
	overdue := time.Since(o.since) >= c.p.Patience
	c.keepTurn(l)
	switch {
	case c.urgent != 0:
	case l.reserved() && o.ended:
		_ = c.do(l.address, opReserve, &reserve{id: l.owner()}, nil) // if this fails, the reservation expires
	case !l.reserved() && (o.ended || overdue):
		return c.resolve(l.holder, []span{point(ownColumns, l.address)})
	default:
		o.ended = c.hasEnded(l.owner().task)
	}
	return c.backoff.Wait(c.ctx)
}

// meet returns the obstacle of an id. The pauses begin anew unless it was the last one too.
func (c *caller) meet(owner id) *obstacle {
	if c.obstacles == nil {
		c.obstacles = map[id]*obstacle{}
		c.askAt = time.Now().Add(askEvery)
	}
	o := c.obstacles[owner]
	if o == nil {
		o = &obstacle{since: time.Now()}
		c.obstacles[owner] = o
	}
	if o != c.last {
		c.last = o
		c.backoff = retry.Jittered(firstPause, mostPause, 0.5)
	}
	return o
}

// hasEnded asks about a task if that is due. A node that has crashed may have left many, so a "yes" delays no question.
func (c *caller) hasEnded(task uint64) bool {
	if time.Now().Before(c.askAt) {
		return false
	}
	if c.call.Tasks.Ended(c.ctx, task) {
		return true
	}
	c.askAt = time.Now().Add(askEvery)
	return false
}
