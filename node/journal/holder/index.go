package holder

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/store"
)

// log is what the holder has of a log. What is not under turn alone is changed
// with turn and Holder.mu held, and read with either.
type log struct {
	// turn is held by Append, Fence and Drop from their checks until their effect
	// is as durable as they promise.
	turn sync.Mutex
	// owed says that something written under turn may not be synced yet, although
	// a caller that came after it could rely on it.
	owed bool

	name     store.Log
	users    int // who hold turn or wait for it; owned by Holder.mu
	fence    uint64
	segments []*segment // by number
}

// segment is what the holder has of one segment. Its fields are owned as those
// of Holder's index.
type segment struct {
	log     *log
	id      uint64 // never used again, unlike number
	number  uint32
	start   uint64
	next    uint64 // the LSN that comes next
	lost    bool   // it is not whole
	unsure  bool   // while the log is read: its last records may be in a damaged frame
	resting bool   // the log says that all of it is synced: the next frame must be so too
	touched bool   // something was appended since Maintain looked
	runs    []run  // by lsn
}

// run is where the records of one frame lie.
type run struct {
	lsn   uint64
	count uint32
	file  uint32
	off   uint32
	size  uint32
}

func (r run) end() uint64 { return r.lsn + uint64(r.count) }

func (l *log) find(number uint32) *segment {
	i, ok := slices.BinarySearchFunc(l.segments, number, func(s *segment, n uint32) int { return cmp.Compare(s.number, n) })
	if !ok {
		return nil
	}
	return l.segments[i]
}

// enter returns a log, made if need be, with its turn held; leave gives it back.
func (h *Holder) enter(name store.Log) *log {
	h.mu.Lock()
	l := h.logLocked(name)
	l.users++
	h.mu.Unlock()
	l.turn.Lock()
	return l
}

func (h *Holder) leave(l *log) {
	l.turn.Unlock()
	h.mu.Lock()
	defer h.mu.Unlock()
	l.users--
	if l.users == 0 && l.empty() && !l.owed {
		delete(h.logs, l.name)
	}
}

func (l *log) empty() bool { return l.fence == 0 && len(l.segments) == 0 }

func (h *Holder) logLocked(name store.Log) *log {
	l := h.logs[name]
	if l == nil {
		l = &log{name: name}
		h.logs[name] = l
	}
	return l
}

// applyLocked brings the index to what a row says, when it is written as when it
// is read again.
func (h *Holder) applyLocked(r *row) error {
	switch r.kind {
	case rowFence:
		h.logLocked(r.log).fence = r.a
	case rowSegment:
		return h.applySegmentLocked(r)
	case rowDrop:
		if l := h.logs[r.log]; l != nil {
			h.dropLocked(l, r.number)
		}
	case rowFile:
		if f := h.files[r.number]; f != nil && f.seq == r.a {
			f.end = int64(r.b)
		}
	default:
		return unknownFormat(fmt.Sprintf("row of kind %d", r.kind))
	}
	return nil
}

func (h *Holder) applySegmentLocked(r *row) error {
	s := h.segments[r.id]
	if s == nil {
		l := h.logLocked(r.log)
		if l.find(r.number) != nil {
			return malformed("segment %d of log %v was begun twice", r.number, r.log)
		}
		s = &segment{log: l, id: r.id, number: r.number, start: r.a, next: r.b}
		h.segments[r.id], h.lastID = s, max(h.lastID, r.id)
		at, _ := slices.BinarySearchFunc(l.segments, r.number, func(s *segment, n uint32) int { return cmp.Compare(s.number, n) })
		l.segments = slices.Insert(l.segments, at, s)
	}
	if s.unsure && r.b > s.next {
		s.next = r.b // they were
	}
	s.unsure = false
	if s.next != r.b {
		return malformed("segment %d of log %v ends before LSN %d, not %d", r.number, r.log, s.next, r.b)
	}
	s.lost, s.resting = r.flags&flagLost != 0, r.flags&flagResting != 0
	return nil
}

// row returns the row that tells of the segment as it is.
func (s *segment) row() row {
	r := row{kind: rowSegment, log: s.log.name, number: s.number, id: s.id, a: s.start, b: s.next}
	if s.lost {
		r.flags |= flagLost
	}
	if s.resting {
		r.flags |= flagResting
	}
	return r
}

func (h *Holder) dropLocked(l *log, last uint32) {
	keep := 0
	for keep < len(l.segments) && l.segments[keep].number <= last {
		s := l.segments[keep]
		for _, r := range s.runs {
			h.releaseLocked(r)
		}
		delete(h.segments, s.id)
		keep++
	}
	l.segments = slices.Delete(l.segments, 0, keep)
	if last == store.ForgetLog {
		l.fence = 0
	}
}

func (h *Holder) releaseLocked(r run) { h.files[r.file].live -= int64(r.size) }

// placeLocked says where records of a segment lie: new ones, which must follow,
// or such as were moved.
func (h *Holder) placeLocked(s *segment, r run) error {
	if r.lsn > s.next || r.lsn < s.start || r.lsn < s.next && r.end() > s.next {
		return malformed("LSN %d to %d of segment %d of log %v, which ends before %d", r.lsn, r.end()-1, s.number, s.log.name, s.next)
	}
	f := h.files[r.file]
	f.live, f.total = f.live+int64(r.size), f.total+int64(r.size)
	if r.lsn == s.next {
		s.next, s.runs = r.end(), append(s.runs, r)
		return nil
	}
	i, had := s.runAt(r.lsn)
	if had {
		h.releaseLocked(s.runs[i])
		s.runs[i] = r
	} else {
		s.runs = slices.Insert(s.runs, i, r)
	}
	return nil
}

// runAt finds the run that begins with an LSN, or where it would be.
func (s *segment) runAt(lsn uint64) (i int, ok bool) {
	return slices.BinarySearchFunc(s.runs, lsn, func(r run, lsn uint64) int { return cmp.Compare(r.lsn, lsn) })
}

// malformed is the error of bytes whose checksum was right.
func malformed(format string, args ...any) error {
	return store.Errorf(store.KindCorrupt, "read journal", format, args...)
}

func unknownFormat(what string) error {
	return &store.Error{Op: "read journal", Kind: store.KindUnknownFormat, Resource: what,
		Hint: "it was written by a newer version of cairn; run that one"}
}
