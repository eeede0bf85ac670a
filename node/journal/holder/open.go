package holder

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/store"
)

// load brings the holder to what the disk says.
func (h *Holder) load() error {
	files, err := h.openFiles()
	if err != nil {
		return err
	}
	newest, rows, err := h.findNewest(files)
	if err != nil {
		return err
	}
	if newest == nil {
		if h.disk.Journaled() {
			return h.lostSynced("none of %d files can be read", len(files))
		}
		return nil
	}
	h.lastID = newest.last
	if err := h.applyTable(rows); err != nil {
		return err
	}
	for _, f := range files {
		if f.end > 0 {
			if err := h.readOld(f); err != nil {
				return err
			}
		}
	}
	if err := h.readNewest(newest); err != nil {
		return err
	}
	return h.goOn(newest)
}

// openFiles opens all files and returns them from the oldest to the newest.
func (h *Holder) openFiles() (all []*file, err error) {
	fs := h.disk.FS()
	names, err := fs.List()
	if err != nil {
		return nil, fmt.Errorf("list the journal: %w", err)
	}
	for _, name := range names {
		num, ok := parseFileName(name)
		if !ok {
			continue
		}
		raw, err := fs.Open(name)
		if err != nil {
			return nil, fmt.Errorf("open %s: %w", name, err)
		}
		f := &file{File: raw, num: num}
		h.files[num] = f
		size, allocated, err := f.Stat()
		if err != nil {
			return nil, fmt.Errorf("measure %s: %w", name, err)
		}
		f.room = min(max(size, allocated), h.o.FileBytes)
		h.disk.Took(f.room)
		if h.o.AfterFailure {
			f.DropCache(0, h.o.FileBytes)
		}
		if err := f.readHeader(h.disk.Identity().UUID); err != nil {
			return nil, err
		}
		all, h.lastSeq = append(all, f), max(h.lastSeq, f.seq)
	}
	slices.SortFunc(all, func(a, b *file) int { return cmp.Compare(a.seq, b.seq) })
	if len(all) > 0 {
		return all, fs.SyncDir() // one may have been made just before a crash
	}
	return nil, nil
}

// findNewest returns the newest file that was used, and the table that it begins with.
func (h *Holder) findNewest(files []*file) (*file, []byte, error) {
	for _, f := range slices.Backward(files) {
		if f.seq == 0 {
			break
		}
		table, used, err := h.scan(f).checkpoint()
		if used && table == nil {
			err = h.lostSynced("the first frames of %s are damaged", fileName(f.num))
		}
		if used || err != nil {
			return f, table, err
		}
	}
	return nil, nil, nil
}

func (h *Holder) applyTable(table []byte) error {
	if len(table)%rowSize != 0 {
		return malformed("rows of %d bytes", len(table))
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for ; len(table) > 0; table = table[rowSize:] {
		r := decodeRow(table)
		if err := h.applyLocked(&r); err != nil {
			return err
		}
	}
	return nil
}

// readOld indexes the records of a file that is not the newest. All of it was
// synced, and the rows of the newest say what there should be: what is damaged is
// missed when it is read.
func (h *Holder) readOld(f *file) error {
	s := h.scan(f)
	s.end = f.end
	for off := int64(firstFrame); ; {
		x, ok, err := s.search(off)
		if !ok || err != nil {
			return err
		}
		if seg := h.segments[x.id]; x.kind == kindRecords && seg != nil {
			if err := h.placeFound(seg, f, &x); err != nil {
				return err
			}
		}
		off = x.after()
	}
}

func (h *Holder) placeFound(s *segment, f *file, x *located) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.placeLocked(s, run{lsn: x.lsn, count: uint32(x.count), file: f.num, off: uint32(x.off), size: uint32(x.end(0))})
}

// readNewest replays the frames behind the first one. Those that a later frame calls
// synced were there: if one is damaged, segments may lack records. The others may be
// torn or missing, together with all behind them: they were not acknowledged as synced.
func (h *Holder) readNewest(f *file) error {
	s := h.scan(f)
	all, synced, err := s.chain()
	if err != nil {
		return err
	}
	last := &located{frame: frame{number: 1, changes: 1}}
	for i := range all {
		x := &all[i]
		if x.number > last.number+1 && last.number < synced {
			if err := h.passOver(f, last, x); err != nil {
				return err
			}
		}
		if x.number > max(last.number, synced)+1 {
			return nil
		}
		if x.number > synced || x.kind == kindRows {
			if ok, err := s.whole(x); err != nil || !ok && x.number > synced {
				return err
			} else if !ok {
				continue // the rows are there again
			}
		}
		if x.number > 1 {
			if err := h.replay(s, f, x); err != nil {
				return err
			}
		}
		last, f.end = x, x.after()
	}
	return nil
}

// passOver goes on behind damage between two frames. Without rows, the holder could
// promise nothing any more: a fence may have been among them.
func (h *Holder) passOver(f *file, last, next *located) error {
	most := last.changes
	if next.kind == kindRows {
		most++
	}
	err := fmt.Errorf("%s: frames %d to %d are damaged, and were synced", fileName(f.num), last.number+1, next.number-1)
	if next.changes == 0 || next.changes > most {
		return h.lostSynced("%w", err)
	}
	h.damage = errors.Join(h.damage, err)
	for _, s := range h.segments {
		s.unsure = true
	}
	return nil
}

func (h *Holder) replay(s *scan, f *file, x *located) error {
	switch x.kind {
	case kindRecords:
		seg := h.segments[x.id]
		if seg == nil {
			return malformed("%s: frame %d is of a segment that is not there", fileName(f.num), x.number)
		}
		if seg.unsure && x.lsn >= seg.next {
			seg.next, seg.unsure = x.lsn, false // what is between was lost; who reads it is told
		}
		if x.lsn == seg.next {
			seg.resting = false
		}
		return h.placeFound(seg, f, x)
	case kindRows:
		b, err := s.at(x.off, frameHead+x.table)
		if err != nil {
			return err
		}
		table, err := x.checkTable(b)
		if err != nil {
			return h.lostSynced("%s: frame %d is damaged at %d, and was synced", fileName(f.num), x.number, x.off)
		}
		return h.applyTable(table)
	}
	return unknownFormat(fmt.Sprintf("frame of kind %d", x.kind))
}

// goOn makes durable what was found, which may be in the page cache only, and
// begins a file: nothing is ever written behind what another process wrote.
func (h *Holder) goOn(newest *file) error {
	if err := newest.Sync(); err != nil {
		return h.disk.Fail(err)
	}
	if h.o.AfterFailure {
		newest.boot = [16]byte{}
	}
	for _, s := range h.segments {
		if newest.boot != h.o.Boot && !s.resting || s.unsure {
			s.lost = true
		}
		s.resting, s.unsure = true, false
	}
	t := &h.tail
	t.Lock()
	defer t.Unlock()
	t.file, t.old, t.off = newest, true, newest.end
	if len(h.logs) == 0 {
		return nil
	}
	if err := h.rotateLocked(true); !store.Is(err, store.KindNoSpace) {
		return err
	}
	return nil // with the next frame, then
}

// lostSynced is the error of a journal that cannot vouch for anything any more.
func (h *Holder) lostSynced(format string, args ...any) error {
	return &store.Error{Op: "open journal", Kind: store.KindCorrupt, Reason: "journal", Err: fmt.Errorf(format, args...),
		Hint: "volumes continue on their other journal replicas; the shards on the disk are not affected; to use it for journals again, drain it and then replace it"}
}

var _ diskfs.File = (*file)(nil)
