package wal

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// A holder that loses power, or fails a sync, soon after an append no longer vouches for the
// segment, and a recovery cannot count it. The status does count it. A Sync would reveal the loss,
// but a volume may be idle or only read, so the owner asks.

// restsAfter is how long after its last append a segment is safe from that: its holder has then
// recorded that all of it is synced.
const restsAfter = 15 * time.Second

// audit is the state of the questions about one replica.
type audit struct {
	last    machine.LSN // of the replica
	since   time.Time   // when last was first seen
	running bool
	done    bool // the holder has vouched for last after it came to rest
}

// audit asks the holders of the present segment whether they still vouch for it.
func (l *Log) audit() {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.presentLocked()
	if s == nil || l.mu.err != nil {
		return
	}
	for _, r := range s.replicas {
		if !r.begun || r.dropped || r.audit.running {
			continue
		}
		if r.audit.since.IsZero() || r.audit.last != r.last {
			r.audit = audit{last: r.last, since: time.Now()}
		}
		if !r.audit.done {
			r.audit.running = true
			rests := late(r.audit.since, restsAfter)
			l.calls.Go(func() { l.auditReplica(r, rests) })
		}
	}
}

// auditReplica leaves the segment if the holder says that it may have lost records. Without a
// response, the next audit asks again.
func (l *Log) auditReplica(r *replica, rests bool) {
	ctx, cancel := context.WithTimeout(l.ctx, hungAfter)
	defer cancel()
	held, err := l.cfg.Journals.Fence(ctx, r.holder.id, l.cfg.log(), l.cfg.Epoch)
	lost := slices.ContainsFunc(held, func(h store.HeldSegment) bool { return h.Number == r.segment.Number && !h.Whole })
	l.mu.Lock()
	defer l.mu.Unlock()
	r.audit.running = false
	r.audit.done = err == nil && rests
	if lost && l.mu.err == nil {
		r.dropped = true
		l.advanceLocked()
		l.chooseLocked()
		l.watchLocked()
	}
}
