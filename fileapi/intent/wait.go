package intent

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// A request that met a lock is repeated after these pauses.
	firstPause = time.Millisecond
	mostPause  = 50 * time.Millisecond
	// askEvery is how long a request waits before it asks about any task, and before it asks about one again.
	askEvery = 100 * time.Millisecond
)

// waits is what a request remembers from one conflict to the next.
type waits struct {
	// obstacles are all kept, because waiters meet each other's locks between two meetings with the one that stops them all.
	obstacles map[id]*obstacle
	askFrom   time.Time

	last    *obstacle
	since   time.Time // no other has been in the way after this
	backoff retry.Backoff

	questions sync.WaitGroup
}

// obstacle is an attempt or a reservation that has been in a request's way.
type obstacle struct {
	firstMet time.Time
	// state was known before the request was last sent. Most tasks release their locks and then end, so
	// a later answer would not show that a lock is abandoned.
	state store.TaskState

	askAt  time.Time
	answer chan store.TaskState // nil unless a question is open
	cancel context.CancelFunc   // of the open question
}

// await gives an intent or a reservation time to end, or ends it if it is abandoned or has had enough.
func (c *caller) await(l *locked) error {
	store.ReportProgress(c.ctx) // on another node, the request would lose its turn
	if c.waiting != nil {
		c.waiting()
	}
	o := c.meet(l.owner())
	abandoned := o.state == store.TaskEnded
	overdue := c.waitedFor(o) >= c.p.Patience
	c.keepTurn(l)
	switch {
	case c.urgent != 0:
	case l.reserved() && abandoned:
		_ = c.do(l.address, opReserve, &reserve{id: l.owner()}, nil) // if this fails, the reservation expires
	case !l.reserved() && (abandoned || overdue):
		return c.resolve(l.holder, []span{point(ownColumns, l.address)})
	default:
		c.askAbout(o, l.owner().task)
	}
	return c.backoff.Wait(c.ctx)
}

// meet returns the obstacle of an id, and makes it the last.
func (w *waits) meet(owner id) *obstacle {
	now := time.Now()
	if w.obstacles == nil {
		w.obstacles = map[id]*obstacle{}
		w.askFrom = now.Add(askEvery)
	}
	o := w.obstacles[owner]
	if o == nil {
		o = &obstacle{firstMet: now, askAt: w.askFrom}
		w.obstacles[owner] = o
	}
	if o != w.last {
		w.last = o
		w.since = now
		w.backoff = retry.Jittered(firstPause, mostPause, 0.5)
	}
	return o
}

// waitedFor returns the wait that counts against the last obstacle. For a running task that is only
// the uninterrupted part, so that a crowd is less likely to abort each attempt of a slow command.
func (w *waits) waitedFor(o *obstacle) time.Duration {
	if o.state == store.TaskSilent {
		return time.Since(o.firstMet)
	}
	return time.Since(w.since)
}

// askAbout takes the answer to an open question, or asks if that is due. It never waits for the task's node.
func (c *caller) askAbout(o *obstacle, task uint64) {
	select {
	case o.state = <-o.answer:
		o.answer = nil
		o.askAt = time.Now().Add(askEvery)
	default:
	}
	if o.answer != nil || time.Now().Before(o.askAt) {
		return
	}
	ctx, cancel := context.WithCancel(c.ctx)
	answer := make(chan store.TaskState, 1)
	o.answer = answer
	o.cancel = cancel
	c.questions.Go(func() {
		defer cancel()
		answer <- c.call.Tasks.State(ctx, task)
	})
}

func (w *waits) stopAsking() {
	for _, o := range w.obstacles {
		if o.answer != nil {
			o.cancel()
		}
	}
	w.questions.Wait()
}
