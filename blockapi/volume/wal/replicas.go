package wal

// Replicas returns, for each segment with acknowledged records that are not flushed, the disks
// that have those records or are about to get them.
func (l *Log) Replicas() (sets [][]uint32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	covered := l.mu.flushed
	for _, s := range l.mu.segments {
		end := min(s.end, l.mu.acked)
		if end <= covered {
			continue
		}
		covered = end
		if len(s.replicas) == 0 { // an earlier owner wrote it
			sets = append(sets, s.holders)
			continue
		}
		var disks []uint32
		for _, r := range s.replicas {
			if !r.dropped && (r.last >= end || r.holder.good()) {
				disks = append(disks, r.holder.id)
			}
		}
		sets = append(sets, disks)
	}
	return sets
}

// OpenReplicas returns the disks of each segment that is not sealed. Before it serves the volume,
// the next owner has to fence two of three such disks, or one of fewer.
func (l *Log) OpenReplicas() (sets [][]uint32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.mu.segments {
		if !s.sealed {
			sets = append(sets, s.holders)
		}
	}
	for _, s := range l.mu.spares {
		sets = append(sets, s.holders)
	}
	return sets
}
