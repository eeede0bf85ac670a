package wal

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

// A record is certain if any one holder of its segment can tell whether it has all that is
// certain: the record is on the disks of all holders, or its segment is sealed in the rows, or it
// is flushed. So with one holder in each zone, certain records outlive a zone and one more node.
// See [Peek].

// slowAfter is how long a holder may keep durable records from being certain before the log
// prefers segments without it.
const slowAfter = 300 * time.Millisecond

// Certain returns when all records up to lsn are durable and certain.
func (l *Log) Certain(ctx context.Context, lsn machine.LSN) error {
	if err := l.Wait(ctx, lsn, true); err != nil {
		return err
	}
	l.mu.Lock()
	if l.mu.certain >= lsn || l.mu.err != nil {
		defer l.mu.Unlock()
		return l.mu.err
	}
	if l.mu.certifying.empty() {
		l.mu.certified = time.Now()
	}
	w := l.mu.certifying.add(lsn)
	l.syncLocked()
	l.watchLocked()
	l.leaveFailedLocked()
	l.mu.Unlock()
	return l.mu.certifying.wait(ctx, w)
}

// certifyLocked finds out how far the log is spread and certain, and answers those who wait.
func (l *Log) certifyLocked() {
	l.spreadLocked()
	certain := l.onAllLocked(l.mu.certain, (*replica).onDisk)
	if certain > l.mu.certain {
		l.mu.certain, l.mu.certified = certain, time.Now()
	}
	l.mu.certifying.wake(certain, nil)
	l.syncLocked() // the next waiters may need holders that are idle
}

// onAllLocked returns the LSN up to which each record is on all holders of its segment, by what
// they say, or sealed, or flushed. known is an earlier result.
func (l *Log) onAllLocked(known machine.LSN, has func(*replica) machine.LSN) machine.LSN {
	known = max(known, l.mu.flushed)
	for _, s := range l.mu.segments {
		if s.end <= known || s.end < machine.LSN(s.Start) {
			continue
		}
		reached := s.end
		for _, r := range s.replicas {
			if !s.sealed {
				reached = min(reached, has(r))
			}
		}
		known = max(known, reached)
		if known < s.end {
			break
		}
	}
	return known
}

// leaveFailedLocked gets the present segment sealed if a holder that has failed or is slow keeps
// its records from being certain. Those records also have a copy less, so it urges a flush.
func (l *Log) leaveFailedLocked() {
	s := l.presentLocked()
	if s == nil || l.mu.certifying.empty() || l.mu.certifying.first() < machine.LSN(s.Start) {
		return
	}
	for _, r := range s.replicas {
		if r.synced >= l.mu.certifying.first() {
			continue
		}
		if late(l.mu.certified, slowAfter) && r.holder.good() {
			r.holder.shun = time.Now().Add(shunTime)
		}
		if r.dropped || !r.holder.good() {
			l.cfg.Urge()
			l.wakeLocked() // to register a segment without the holder
			l.chooseLocked()
			return
		}
	}
}

// worth ranks a segment of which good holders answer: by their number, and then by whether they
// are all. It is 0 if they are not enough to write.
func worth(good, holders int) int {
	switch {
	case good < enough(holders):
		return 0
	case good == holders:
		return 2*good + 1
	}
	return 2 * good
}

// Stalled reports whether requests have waited for a second, and the journal has acknowledged none.
func (l *Log) Stalled() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.mu.acking.empty() && late(l.mu.moved, stuckAfter)
}
