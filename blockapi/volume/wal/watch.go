package wal

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	watchEvery = 100 * time.Millisecond

	// A holder that others are ahead of by more than this, is dropped: in time, or
	// in bytes if it has also been silent for a while.
	maxSilence = time.Second
	maxBehind  = 8 << 20
	someTime   = 100 * time.Millisecond

	// hungAfter is when a call is broken off and made again: its answer is lost.
	hungAfter = 5 * time.Second

	// stuckAfter is how long nobody's waiting may go without any progress before
	// the volume is asked to flush.
	stuckAfter = time.Second
)

// watchLocked makes sure that watch runs.
func (l *Log) watchLocked() {
	if !l.mu.watched {
		l.mu.watched = true
		l.mu.moved = time.Now()
		l.tasks.Go(l.watch)
	}
}

// watch looks after holders that are slow or do not answer, as long as there is
// something to wait for.
func (l *Log) watch() {
	for retry.Sleep(l.ctx, watchEvery) == nil {
		if !l.look() {
			return
		}
	}
}

// look reports whether to look again.
func (l *Log) look() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	waiting := !l.mu.acking.empty() || !l.mu.syncing.empty()
	busy := waiting || !l.mu.certifying.empty()
	for _, h := range l.mu.holders {
		busy = busy || h.sending || h.syncing
		if late(h.busy, maxSilence) || late(h.asked, maxSilence) {
			h.bad = true
		}
		hung := late(h.began, hungAfter) || late(h.asked, hungAfter)
		for _, r := range h.work {
			if l.behindLocked(r) {
				r.dropped, h.bad, hung = true, true, true
				h.shun = time.Now().Add(shunTime)
			}
		}
		if hung {
			h.cancel()
			h.ctx, h.cancel = context.WithCancel(l.ctx)
		}
		if h.bad && !h.syncing {
			l.startSyncLocked(h) // to hear when it is back
		}
	}
	if waiting && late(l.mu.moved, stuckAfter) {
		l.cfg.Urge()
	}
	l.advanceLocked()
	l.chooseLocked()
	l.leaveFailedLocked()
	l.mu.watched = busy && l.mu.err == nil
	return l.mu.watched
}

// late reports whether an answer is owed since longer than d.
func late(since time.Time, d time.Duration) bool {
	return !since.IsZero() && time.Since(since) > d
}

// behindLocked reports whether a replica keeps the log's records for itself: enough
// others have what it lacks, or the rows do, and it does not catch up.
func (l *Log) behindLocked(r *replica) bool {
	upto := min(l.mu.acked, r.segment.end)
	if !l.wantsLocked(r) || r.last >= upto || !late(r.holder.busy, someTime) {
		return false
	}
	others := 0
	for _, o := range r.segment.replicas {
		if o != r && !o.dropped && o.last >= upto {
			others++
		}
	}
	much := l.endLocked(upto)-l.endLocked(r.last) > maxBehind
	if others < enough(len(r.segment.replicas)) {
		return much && upto <= l.mu.flushed
	}
	return much || late(r.holder.busy, maxSilence)
}

// endLocked returns how many bytes the log has up to lsn, behind which no record
// was trimmed.
func (l *Log) endLocked(lsn machine.LSN) int64 {
	if next := l.mu.queue.from(lsn + 1); len(next) > 0 {
		return next[0].end - next[0].Size()
	}
	return l.mu.end
}
