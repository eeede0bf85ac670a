package holder

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/store"
)

// Range names the records of a segment from LSN From up to, but not including, To.
type Range struct {
	Log      store.Log
	Segment  uint32
	From, To uint64

	id uint64 // of the segment
}

// Scrub reads the records that the journal has now from the device, and verifies their
// checksums. It calls read after each frame with its size, which may sleep to set the pace,
// and found for records that are damaged, or missing between others. It changes nothing.
func (h *Holder) Scrub(ctx context.Context, read func(n int64), found func(Range, error)) error {
	h.mu.Lock()
	all := make([]Range, 0, len(h.segments))
	for _, id := range slices.Sorted(maps.Keys(h.segments)) {
		s := h.segments[id]
		all = append(all, Range{Log: s.log.name, Segment: s.number, From: s.start, To: s.next, id: id})
	}
	h.mu.Unlock()
	evicted := map[uint32]bool{}
	for _, rest := range all {
		for rest.From < rest.To {
			if err := h.begin(ctx); err != nil {
				return err
			}
			part, n, cause := h.verify(rest, evicted)
			h.end()
			if diskfs.Transient(cause) {
				return cause
			}
			if cause != nil {
				found(part, cause)
			}
			read(n)
			rest.From = part.To
		}
	}
	return nil
}

// locate returns the segment of a range, nil if it was dropped, and the part that the range
// begins with: a frame, whose file is pinned, or a gap, whose run is zero.
func (h *Holder) locate(rest Range) (s *segment, part Range, r run) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s, part = h.segments[rest.id], rest
	if s == nil {
		return nil, part, r
	}
	i, exact := s.runAt(rest.From)
	if !exact && i > 0 && s.runs[i-1].end() > rest.From {
		i, exact = i-1, true
	}
	switch {
	case exact:
		r = s.runs[i]
		part.From, part.To = r.lsn, r.end()
		h.files[r.file].readers++
	case i < len(s.runs):
		part.To = min(part.To, s.runs[i].lsn)
	}
	return s, part, r
}

// verify checks the frame or gap that a range begins with, and returns what is wrong with
// it. A file that is not in evicted is first dropped from the page cache.
func (h *Holder) verify(rest Range, evicted map[uint32]bool) (part Range, n int64, cause error) {
	s, part, r := h.locate(rest)
	switch {
	case s == nil:
		return part, 0, nil
	case r.count == 0:
		return part, 0, malformed("LSN %d to %d of segment %d are missing", part.From, part.To-1, part.Segment)
	}
	defer h.unpin([]run{r})
	if !evicted[r.file] {
		evicted[r.file] = true
		h.mu.Lock()
		f := h.files[r.file]
		h.mu.Unlock()
		f.DropCache(0, h.o.FileBytes)
	}
	buf := arena.Get(int(r.size))
	defer arena.Put(buf)
	if _, err := h.readRun(r, s.id, buf); err != nil && h.has(s, r) {
		cause = err
	}
	return part, int64(r.size), cause
}

// Repair writes the records of a range that [Holder.Scrub] found again, and syncs them.
// fetch returns at least one of the segment's records from an LSN on, read elsewhere. A
// segment that was dropped meanwhile needs no repair. As when records are moved, a crash
// leaves the old frame or both, and the newer one counts.
func (h *Holder) Repair(ctx context.Context, bad Range, fetch func(lsn uint64) (*store.Records, error)) error {
	if err := h.begin(ctx); err != nil {
		return err
	}
	defer h.end()
	for bad.From < bad.To {
		s, part, old := h.locate(bad)
		if s == nil {
			return nil
		}
		if old.count > 0 {
			h.unpin([]run{old})
		}
		records, err := gather(part, old.count > 0, fetch)
		if err != nil {
			return err
		}
		b := Encode(records)
		if old.count == 0 {
			b, _ = b.Split(int(min(frameCap, h.o.FileBytes/4)))
		}
		if err := h.rewrite(s, old, b); err != nil {
			return err
		}
		bad.From = b.LSN + uint64(b.Count)
	}
	return h.syncs.Do(ctx)
}

// gather fetches the first records of a range or, with whole, all of them.
func gather(r Range, whole bool, fetch func(lsn uint64) (*store.Records, error)) (all []store.Record, err error) {
	for lsn := r.From; lsn < r.To && (whole || lsn == r.From); {
		got, err := fetch(lsn)
		if err != nil {
			return nil, err
		}
		before := lsn
		for _, x := range got.Records {
			if x.LSN == lsn && lsn < r.To {
				x.Head, x.Body = bytes.Clone(x.Head), bytes.Clone(x.Body)
				all, lsn = append(all, x), lsn+1
			}
		}
		if got.Release(); lsn == before {
			return nil, store.Errorf(store.KindInvalid, "repair journal", "the copy lacks LSN %d", lsn)
		}
	}
	return all, nil
}

// rewrite writes a frame in the place of a damaged one, or into a gap if old is zero.
func (h *Holder) rewrite(s *segment, old run, b Batch) error {
	if err := b.Check(); err != nil {
		return err
	}
	h.tail.Lock()
	defer h.tail.Unlock()
	if err := h.disk.Failed(); err != nil || h.segments[s.id] != s {
		return err
	}
	// In the newest file, Open cannot tell what a damaged frame was, and would distrust
	// every segment. A new file begins with rows that say where each one ends.
	if old.count > 0 && h.tail.file != nil && h.tail.file.num == old.file {
		if err := h.rotateLocked(false); err != nil {
			return err
		}
	}
	at, err := h.writeLocked(frame{kind: kindRecords, count: b.Count, body: b.size(), id: s.id, lsn: b.LSN}, b.Table, b.Body, false)
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if f := h.files[old.file]; f != nil {
		f.stuck = false
	}
	return h.placeLocked(s, at)
}
