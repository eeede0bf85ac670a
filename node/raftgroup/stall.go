package raftgroup

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// A replica is stalled while its host waits for a descriptor, memory or quota. Raft does not
// notice, because the log and the heartbeats still work, so a stalled leader would keep its group
// from serving. It transfers the leadership instead. giveway.go covers all other causes.

// busyClock measures how long operations have been in progress without a break.
type busyClock struct {
	mu      sync.Mutex
	running int
	since   atomic.Pointer[time.Time] // nil if none is running; every command reads it
}

func (c *busyClock) begin() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running == 0 {
		now := time.Now()
		c.since.Store(&now)
	}
	c.running++
}

func (c *busyClock) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running--
	if c.running == 0 {
		c.since.Store(nil)
	}
}

func (c *busyClock) elapsed() time.Duration {
	since := c.since.Load()
	if since == nil {
		return 0
	}
	return time.Since(*since)
}

// Stalled reports whether this replica has been stalled for so long that it should not lead, and
// no promise should count on it: it stops storing entries once its queue is full.
func (g *Group) Stalled() bool { return g.h.guard.waiting.elapsed() > g.h.opts.WriteTimeout }

// reportsStall reports whether a follower was stalled when this leader last heard from it.
func (g *Group) reportsStall(m Member) bool {
	return g.trans.progress.get(m.serverID(), g.raft.LastIndex()).stalled
}

// yieldIfUnfit ends the leadership of a replica that is stalled or held up. Even a full successor
// serves reads and deletions.
func (g *Group) yieldIfUnfit() {
	g.giveWayIfHeldUp()
	g.yield(g.Stalled, g.successors, "the metadata store waits for a file descriptor, memory or quota; transferring leadership. Raise the node's limit")
}

// awaitEntry waits for the outcome of an entry. Raft answers a committed entry only when it is
// applied, so a delayed replica that no longer leads gives up, and its callers find the new leader.
func (g *Group) awaitEntry(f raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	poll := time.NewTicker(g.h.opts.HeartbeatTimeout / 4)
	defer poll.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-g.ctx.Done():
			return raft.ErrRaftShutdown
		case <-poll.C:
		}
		if g.silenced() || g.raft.State() != raft.Leader && g.localDelay() > g.h.opts.WriteTimeout {
			return raft.ErrLeadershipLost
		}
	}
}
