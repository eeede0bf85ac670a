package wal

import "time"

// Starved reports whether the journal has no room for this log. Records are then
// acknowledged by being flushed.
func (l *Log) Starved() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.starvedLocked()
}

func (l *Log) starvedLocked() bool {
	s := l.presentLocked()
	return l.mu.noRoom && (s == nil || s.worth() == 0)
}

// noteRoom records whether the last attempt to place a segment found no room.
func (l *Log) noteRoom(noRoom bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.noRoom = noRoom
	if l.starvedLocked() && (!l.mu.acking.empty() || !l.mu.syncing.empty()) {
		l.cfg.Urge()
	}
}

// Reject gives err to all who wait, if the journal has no room for their records and the
// log gets nowhere. The records stay in the log and may still take effect, as those of any
// request that fails.
func (l *Log) Reject(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.starvedLocked() && l.mu.last > l.mu.acked && time.Since(l.mu.moved) > stuckAfter {
		l.mu.acking.wake(maxLSN, err)
		l.mu.syncing.wake(maxLSN, err)
		if !l.mu.certifying.empty() && l.mu.acked > l.mu.durable {
			l.mu.syncing.add(l.mu.acked) // they may wait for an ended segment to be synced and sealed
			l.syncLocked()
		}
	}
}
