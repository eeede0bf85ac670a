package holder

import (
	"context"
	"errors"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

const (
	// keepFiles is how many files may be in use before anything is moved to free one.
	keepFiles = 4
	// oldRounds is after how many rounds of Maintain a file is old: what is left in
	// it will not go by itself soon, and if nothing is, it is not needed again soon.
	oldRounds = 12
)

// Maintain does what is due: segments that nothing was
// appended to since the last round come to rest, files that little is left in are
// emptied, and such as nobody needed for long are removed. Call it every few
// seconds.
func (h *Holder) Maintain(ctx context.Context) error {
	if err := h.begin(ctx); err != nil {
		return err
	}
	defer h.end()
	if err := h.disk.Failed(); err != nil {
		return nil // it is told elsewhere
	}
	if err := errors.Join(h.rest(ctx, false), h.remove()); err != nil {
		return err
	}
	for f := h.victim(); f != nil && ctx.Err() == nil; f = h.victim() {
		if err := h.empty(f); err != nil {
			return err
		}
	}
	return nil
}

// remove removes old files, if nothing was written since the last sync. Else the
// next file that is begun does it.
func (h *Holder) remove() error {
	h.tail.Lock()
	defer h.tail.Unlock()
	h.mu.Lock()
	for _, f := range h.files {
		f.age++
	}
	h.mu.Unlock()
	_ = h.lookForRoom() // Stats has the result
	if h.tail.synced != h.tail.number {
		return nil
	}
	return h.removeLocked()
}

// rest notes which segments have nothing that is not synced, so that they are
// whole although the machine goes down. With all, it is every one.
func (h *Holder) rest(ctx context.Context, all bool) error {
	h.tail.Lock()
	err := h.restLocked(all)
	h.tail.Unlock()
	if err != nil {
		return err
	}
	return h.syncs.Do(ctx)
}

func (h *Holder) restLocked(all bool) error {
	h.mu.Lock()
	var table []byte
	for _, s := range h.segments {
		if !s.resting && (all || !s.touched) {
			r := s.row()
			r.flags |= flagResting
			table = appendRow(table, &r)
		}
		s.touched = false
	}
	h.mu.Unlock()
	if len(table) == 0 {
		return nil
	}
	return h.changeLocked(table, true)
}

// victim returns the file that is emptied with the least writing, of those that
// are old and have lost half of what was in them.
func (h *Holder) victim() (least *file) {
	h.tail.Lock()
	defer h.tail.Unlock()
	h.mu.Lock()
	defer h.mu.Unlock()
	used := 0
	for _, f := range h.files {
		if f.live == 0 {
			continue
		}
		used++
		if f != h.tail.file && !f.stuck && f.age > oldRounds && 2*f.live <= f.total && (least == nil || f.live < least.live) {
			least = f
		}
	}
	if used <= keepFiles {
		return nil
	}
	return least
}

// empty moves what is left in a file to the end of the log.
func (h *Holder) empty(f *file) error {
	type left struct {
		s *segment
		r run
	}
	var all []left
	h.mu.Lock()
	for _, s := range h.segments {
		for _, r := range s.runs {
			if r.file == f.num {
				all = append(all, left{s, r})
			}
		}
	}
	f.readers++
	h.mu.Unlock()
	defer h.unpin([]run{{file: f.num}})
	for _, x := range all {
		if err := h.move(x.s, x.r); err != nil {
			h.mu.Lock()
			defer h.mu.Unlock()
			f.stuck = store.Is(err, store.KindCorrupt) // it stays until it is dropped
			return err
		}
	}
	return nil
}

// move writes a frame again, if it is still needed.
func (h *Holder) move(s *segment, r run) error {
	buf := arena.Get(int(r.size))
	defer arena.Put(buf)
	b, err := h.readRun(r, s.id, buf)
	if err != nil {
		if !h.has(s, r) {
			return nil
		}
		return err
	}
	h.tail.Lock()
	defer h.tail.Unlock()
	if !h.has(s, r) {
		return nil
	}
	at, err := h.writeLocked(frame{kind: kindRecords, count: b.Count, body: b.size(), id: s.id, lsn: b.LSN}, b.Table, b.Body, true)
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.placeLocked(s, at)
}

// has reports whether a frame is in the index.
func (h *Holder) has(s *segment, r run) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	i, ok := s.runAt(r.lsn)
	return h.segments[s.id] == s && ok && s.runs[i] == r
}

// removeLocked removes files that are free and old. REQUIRES tail, and that all
// frames are synced, for some of them freed the files.
func (h *Holder) removeLocked() error {
	var gone []*file
	h.mu.Lock()
	for _, f := range h.files {
		if f.age > oldRounds && h.freeLocked(f) {
			gone = append(gone, f)
			delete(h.files, f.num)
		}
	}
	h.mu.Unlock()
	var errs []error
	for _, f := range gone {
		errs = append(errs, f.Close(), h.disk.FS().Remove(fileName(f.num)))
		h.disk.Took(-f.room)
	}
	return errors.Join(errs...)
}
