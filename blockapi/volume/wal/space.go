package wal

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
