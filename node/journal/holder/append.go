package holder

import (
	"context"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// Append adds records to a segment; see [store.Journals]. A record's body is not
// copied.
func (h *Holder) Append(ctx context.Context, s store.Segment, epoch uint64, b Batch) error {
	if s.Start == 0 || b.Count > 0 && b.LSN < s.Start || b.LSN+uint64(b.Count) < b.LSN {
		return store.Errorf(store.KindInvalid, "append to journal", "%d records from LSN %d on of a segment that begins with LSN %d", b.Count, b.LSN, s.Start)
	}
	if err := b.Check(); err != nil {
		return err
	}
	if err := h.begin(ctx); err != nil {
		return err
	}
	defer h.end()
	l := h.enter(s.Log)
	defer h.leave(l)
	if epoch < l.fence {
		return fenced(l, epoch)
	}
	seg := l.find(s.Number)
	if seg != nil && (seg.start != s.Start || b.Count > 0 && b.LSN > seg.next) || seg == nil && b.Count > 0 && b.LSN > s.Start {
		return gap(seg, s, &b)
	}
	if seg == nil {
		if err := h.fenceEarlierEras(l, s.Log, epoch); err != nil {
			return err
		}
		var err error
		if seg, err = h.beginSegment(l, s); err != nil {
			return err
		}
	}
	if b.Count > 0 && b.LSN < seg.next {
		_, b = b.cut(int(min(seg.next-b.LSN, uint64(b.Count))))
	}
	if err := h.add(seg, b); err != nil {
		return err
	}
	h.count.appends.Add(1)
	return h.settle(ctx, l)
}

// fenceEarlierEras precedes a new segment. An owner in a restored cluster drops all segments before
// its own. If the restore is given up, the fence tells the next owner that some may be gone.
func (h *Holder) fenceEarlierEras(l *log, name store.Log, epoch uint64) error {
	first := store.EraOf(epoch).First()
	if first <= l.fence {
		return nil
	}
	if err := h.roomForRow(4); err != nil {
		return err
	}
	return h.change(l, true, row{kind: rowFence, log: name, a: first})
}

func fenced(l *log, epoch uint64) error {
	return &store.Error{
		Op: "write to journal", Kind: store.KindPrecondition, Reason: store.ReasonFenced,
		Err: fmt.Errorf("epoch %d, the fence is %d", epoch, l.fence),
	}
}

func gap(seg *segment, s store.Segment, b *Batch) error {
	has := "is not there"
	if seg != nil {
		has = fmt.Sprintf("has LSN %d to %d", seg.start, seg.next-1)
	}
	return store.Errorf(store.KindConflict, "append to journal", "segment %d %s: LSN %d of a segment that begins with %d does not follow",
		s.Number, has, b.LSN, s.Start)
}

// settle returns when what is owed is synced.
func (h *Holder) settle(ctx context.Context, l *log) error {
	if !l.owed {
		return nil
	}
	err := h.syncs.Do(ctx)
	l.owed = err != nil
	return err
}

// change writes a row and applies it to the index. It is owed to the log.
func (h *Holder) change(l *log, frees bool, r row) error {
	h.tail.Lock()
	defer h.tail.Unlock()
	if err := h.changeLocked(appendRow(nil, &r), frees); err != nil {
		return err
	}
	l.owed = true
	return nil
}

// beginSegment makes an empty segment.
func (h *Holder) beginSegment(l *log, s store.Segment) (*segment, error) {
	if err := h.roomForRow(8); err != nil {
		return nil, err
	}
	h.mu.Lock()
	h.lastID++
	id := h.lastID
	h.mu.Unlock()
	err := h.change(l, false, row{kind: rowSegment, flags: flagResting, log: s.Log, number: s.Number, id: id, a: s.Start, b: s.Start})
	return l.find(s.Number), err
}

// roomForRow refuses another log or segment if the first frame of a file, which
// tells of all of them, would take more than a part of it.
func (h *Holder) roomForRow(part int64) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if n := int64(len(h.logs) + len(h.segments)); n*rowSize > h.o.FileBytes/part {
		return noSpace(fmt.Errorf("it has %d logs and segments", n))
	}
	return nil
}

// add writes records that follow the segment.
func (h *Holder) add(seg *segment, b Batch) error {
	for b.Count > 0 {
		var part Batch
		part, b = b.Split(int(min(frameCap, h.o.FileBytes/4)))
		if err := h.addFrame(seg, &part); err != nil {
			return err
		}
	}
	return nil
}

// addFrame writes records in one frame. The first one behind a row that says that
// all of the segment is synced must be synced before anything else relies on the
// row being out of date.
func (h *Holder) addFrame(seg *segment, b *Batch) error {
	h.tail.Lock()
	defer h.tail.Unlock()
	r, err := h.writeLocked(frame{kind: kindRecords, count: b.Count, body: b.size(), id: seg.id, lsn: b.LSN}, b.Table, b.Body, false)
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	seg.log.owed = seg.log.owed || seg.resting
	seg.resting, seg.touched = false, true
	return h.placeLocked(seg, r)
}

// Fence refuses epochs of a log below this one for ever, and tells what there is
// of it; see [store.Journals].
func (h *Holder) Fence(ctx context.Context, name store.Log, epoch uint64) (held []store.HeldSegment, err error) {
	if err := h.begin(ctx); err != nil {
		return nil, err
	}
	defer h.end()
	l := h.enter(name)
	defer h.leave(l)
	switch {
	case epoch < l.fence:
		return nil, fenced(l, epoch)
	case epoch > l.fence:
		if err := h.roomForRow(4); err != nil {
			return nil, err
		}
		if err := h.change(l, true, row{kind: rowFence, log: name, a: epoch}); err != nil {
			return nil, err
		}
	}
	h.mu.Lock() // Maintain changes segments without the log's turn
	for _, s := range l.segments {
		held = append(held, store.HeldSegment{Number: s.number, Start: s.start, Last: s.next - 1, Whole: !s.lost})
	}
	h.mu.Unlock()
	return held, h.settle(ctx, l)
}

// Drop forgets segments of a log; see [store.Journals].
func (h *Holder) Drop(ctx context.Context, name store.Log, last uint32) error {
	if err := h.begin(ctx); err != nil {
		return err
	}
	defer h.end()
	l := h.enter(name)
	defer h.leave(l)
	if last == store.ForgetLog && l.fence > 0 || len(l.segments) > 0 && l.segments[0].number <= last {
		if err := h.change(l, true, row{kind: rowDrop, log: name, number: last}); err != nil {
			return err
		}
	}
	return h.settle(ctx, l)
}

// Logs lists the logs that the holder knows, behind one; see [store.Journals].
// Those that only have a fence are among them.
func (h *Holder) Logs(after store.Log, limit int) []store.Log {
	h.mu.Lock()
	defer h.mu.Unlock()
	var out []store.Log
	for name, l := range h.logs {
		if name.Compare(after) > 0 && !l.empty() {
			out = append(out, name)
		}
	}
	slices.SortFunc(out, store.Log.Compare)
	return out[:min(limit, len(out))]
}
