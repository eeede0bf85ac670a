package wal

import (
	"math"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// segmentSize is how many bytes go into a segment, about. With no better one to
	// go on in, it takes more.
	segmentSize = 64 << 20
	// ahead is how many segments are registered beside the present one: 256 MiB are
	// written before the rows are needed again.
	ahead = 4
	// places is how many sets of holders they have: another one in case a holder fails,
	// but no more, for a recovery must reach enough of each set.
	places = 2

	maxLSN = machine.LSN(math.MaxUint64)
)

// enough is how many of n holders a record must be on: among any n-enough+1 of them
// is one that has it.
func enough(n int) int { return max(min(n, 2), 1) }

// segment is a part of the log that was begun, or passed over.
type segment struct {
	store.Segment
	end      machine.LSN // the last one in it; maxLSN while it is the present one
	begin    int64       // bytes of the log before it
	sealed   bool        // in the rows
	holders  []uint32    // who may have something of it
	replicas []*replica  // none if this owner did not begin it
}

// replica is a segment at a holder.
type replica struct {
	segment *segment
	holder  *holder
	begun   bool
	last    machine.LSN // appended
	synced  machine.LSN
	asked   machine.LSN // what the running Sync will have synced
	there   machine.LSN // last, when the holder was asked what it has
	dropped bool        // nothing is sent any more; what it has does not count
	audit   audit
}

// spare is a segment that was registered and not begun.
type spare struct {
	number  uint32
	holders []uint32
}

func (c *Config) segment(number uint32, start machine.LSN) store.Segment {
	return store.Segment{Log: c.log(), Number: number, Start: uint64(start)}
}

// reached returns the last LSN that enough replicas have, by what they say.
func (s *segment) reached(has func(*replica) machine.LSN) machine.LSN {
	var all [machine.MaxHolders]machine.LSN
	for i, r := range s.replicas {
		if !r.dropped {
			all[i] = has(r)
		}
	}
	slices.Sort(all[:])
	return min(all[machine.MaxHolders-enough(len(s.replicas))], s.end)
}

func (r *replica) appended() machine.LSN { return r.last }
func (r *replica) onDisk() machine.LSN   { return r.synced }

// presentLocked returns the segment that records go to; nil before the first.
func (l *Log) presentLocked() *segment {
	if n := len(l.mu.segments); n > 0 && l.mu.segments[n-1].end == maxLSN {
		return l.mu.segments[n-1]
	}
	return nil
}

// advanceLocked finds out how far the log is acknowledged and durable, answers
// those who wait, and lets go of records that nobody needs.
func (l *Log) advanceLocked() {
	acked, durable := max(l.mu.acked, l.mu.flushed), max(l.mu.durable, l.mu.flushed)
	if s := l.presentLocked(); s != nil {
		acked = max(acked, s.reached((*replica).appended))
	}
	for _, s := range l.mu.segments {
		if s.end <= durable || s.end < machine.LSN(s.Start) { // or it is empty
			continue
		}
		// A record counts when all before it do: a replay ends at a gap.
		if durable = max(durable, s.reached((*replica).onDisk)); durable < s.end {
			break
		}
	}
	if acked > l.mu.acked || durable > l.mu.durable {
		l.mu.moved = time.Now()
	}
	l.mu.acked, l.mu.durable = acked, durable
	if l.endedLocked() {
		l.wakeLocked()
	}
	l.mu.acking.wake(acked, nil)
	l.mu.syncing.wake(durable, nil)
	l.certifyLocked()
	needed := acked
	for _, h := range l.mu.holders {
		for _, r := range h.work {
			if l.wantsLocked(r) {
				needed = min(needed, r.last)
			}
		}
	}
	l.mu.queue.trim(needed)
}

// wantsLocked reports whether a replica is to get the records behind its last one, now
// or later.
func (l *Log) wantsLocked(r *replica) bool {
	return !r.dropped && r.last < r.segment.end && r.segment.end > l.mu.flushed
}

// endedLocked reports whether there is a segment to be trimmed or sealed.
func (l *Log) endedLocked() bool {
	for _, s := range l.mu.segments {
		if s.sealed && s.end <= l.mu.flushed {
			return true
		}
		if !s.sealed {
			return s.end <= l.mu.durable
		}
	}
	return false
}

// worthLocked says how good a segment with these holders would be; see [worth].
func (l *Log) worthLocked(holders []uint32) int {
	n := 0
	for _, id := range holders {
		if h := l.mu.holders[id]; h == nil || h.good() {
			n++
		}
	}
	return worth(n, len(holders))
}

// worth is the same of a segment that was begun.
func (s *segment) worth() int {
	n := 0
	for _, r := range s.replicas {
		if !r.dropped && r.holder.good() {
			n++
		}
	}
	return worth(n, len(s.replicas))
}

// chooseLocked goes on in another segment if that has more holders that answer
// than the present one, or as many when the present one is full.
func (l *Log) chooseLocked() {
	s := l.presentLocked()
	least := 1
	if s != nil {
		least = s.worth() + 1
		if l.mu.end-s.begin >= segmentSize {
			least = max(s.worth(), 1)
		}
	}
	l.beginBestLocked(0, least)
}

// beginBestLocked goes on in the best spare from first on, if that is worth least or more.
func (l *Log) beginBestLocked(first, least int) {
	at := -1
	for i := first; i < len(l.mu.spares); i++ {
		if n := l.worthLocked(l.mu.spares[i].holders); n >= least {
			at, least = i, n+1
		}
	}
	if at >= 0 {
		l.beginLocked(at)
	}
}

// beginLocked ends the present segment at the last acknowledged record and goes
// on behind it in the given spare one. Those before that are passed over. What
// was not acknowledged is sent again: to whoever recovers the log it is the same,
// as an LSN means one record in all segments of an epoch.
func (l *Log) beginLocked(at int) {
	l.sendLocked() // an idle holder of the present segment may lack its last records
	end := l.mu.acked
	if s := l.presentLocked(); s != nil {
		s.end = end
	}
	for _, x := range l.mu.spares[:at] {
		l.mu.segments = append(l.mu.segments, &segment{Segment: l.cfg.segment(x.number, end+1), end: end, holders: x.holders})
	}
	x := l.mu.spares[at]
	l.mu.spares = slices.Clone(l.mu.spares[at+1:])
	s := &segment{Segment: l.cfg.segment(x.number, end+1), end: maxLSN, begin: l.mu.end, holders: x.holders}
	if rest := l.mu.queue.from(end + 1); len(rest) > 0 {
		s.begin = rest[0].end - rest[0].Size()
	}
	for _, id := range x.holders {
		h := l.holderLocked(id)
		r := &replica{segment: s, holder: h, last: end, synced: end}
		s.replicas = append(s.replicas, r)
		h.work = append(h.work, r)
	}
	l.mu.segments = append(l.mu.segments, s)
	if end > l.mu.durable {
		l.mu.syncing.add(end) // the ended segment is to be sealed
	}
	l.sendLocked()
	l.syncLocked()
	l.wakeLocked()
}
