package holder

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/store"
)

// maxRead bounds what one Read returns, in bytes, but for the last frame.
const maxRead = 8 << 20

// Read returns records of a segment, checked, and what frees their memory; see
// [store.Journals].
func (h *Holder) Read(ctx context.Context, name store.Log, number uint32, from uint64, max int) (b Batch, free func(), err error) {
	if err := h.begin(ctx); err != nil {
		return b, nil, err
	}
	defer h.end()
	id, runs, err := h.pin(name, number, from, min(max, maxRead))
	if err != nil {
		return b, nil, err
	}
	defer h.unpin(runs)
	var bufs [][]byte
	free = func() {
		for _, buf := range bufs {
			arena.Put(buf)
		}
	}
	b.LSN = from
	for _, r := range runs {
		buf := arena.Get(int(r.size))
		bufs = append(bufs, buf)
		part, err := h.readRun(r, id, buf)
		if err != nil {
			free()
			return Batch{}, nil, err
		}
		if part.LSN < from {
			_, part = part.cut(int(from - part.LSN))
		}
		part, rest := part.Split(max)
		max -= len(part.Table) + part.size()
		b.Count, b.Table, b.Body = b.Count+part.Count, append(b.Table, part.Table...), append(b.Body, part.Body...)
		if rest.Count > 0 {
			break
		}
	}
	return b, free, nil
}

// pin finds the runs that have about max bytes from an LSN on, and keeps their
// files.
func (h *Holder) pin(name store.Log, number uint32, from uint64, max int) (id uint64, runs []run, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	l := h.logs[name]
	if l == nil || l.find(number) == nil {
		return 0, nil, &store.Error{Op: "read journal", Kind: store.KindNotFound, Resource: fmt.Sprintf("segment %d", number)}
	}
	s := l.find(number)
	if from < s.start {
		return 0, nil, store.Errorf(store.KindInvalid, "read journal", "segment %d begins with LSN %d, not %d", number, s.start, from)
	}
	i, exact := s.runAt(from)
	if !exact {
		i--
	}
	for next := from; next < s.next; i++ {
		if i < 0 || i >= len(s.runs) || s.runs[i].lsn > next || s.runs[i].end() <= next {
			if len(runs) > 0 {
				break // what is there first
			}
			return 0, nil, store.Errorf(store.KindCorrupt, "read journal", "LSN %d of segment %d is lost", next, number)
		}
		r := s.runs[i]
		if max -= int(r.size); max < 0 && len(runs) > 0 {
			break
		}
		runs, next = append(runs, r), r.end()
		h.files[r.file].readers++
	}
	return s.id, runs, nil
}

func (h *Holder) unpin(runs []run) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, r := range runs {
		h.files[r.file].readers--
	}
}

// readRun reads a frame into buf and checks all of it. Its file must not begin
// another life meanwhile.
func (h *Holder) readRun(r run, id uint64, buf []byte) (b Batch, err error) {
	h.mu.Lock()
	f := h.files[r.file]
	seed := f.seed
	h.mu.Unlock()
	if n, err := f.ReadAt(buf, int64(r.off)); diskfs.Transient(err) {
		return b, unavailable("read journal", err)
	} else if n < len(buf) {
		return b, damaged(r, fmt.Errorf("read %d bytes of %d: %w", n, len(buf), err))
	}
	x, ok := frameOf(buf, seed)
	if !ok || x.kind != kindRecords || x.id != id || x.lsn != r.lsn || x.count != int(r.count) || x.end(0) != int64(len(buf)) {
		return b, damaged(r, fmt.Errorf("its header"))
	}
	table, err := x.checkTable(buf)
	if err != nil {
		return b, damaged(r, err)
	}
	b = Batch{LSN: x.lsn, Count: x.count, Table: table, Body: [][]byte{buf[frameHead+x.table:]}}
	if err := b.Check(); err != nil {
		return b, damaged(r, err)
	}
	return b, nil
}

func damaged(r run, cause error) error {
	return &store.Error{Op: "read journal", Kind: store.KindCorrupt, Resource: fmt.Sprintf("%s at %d", fileName(r.file), r.off), Err: cause}
}
