package holder

import (
	"context"
	"math/rand/v2"
	"sync"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/store"
)

// tail is where the next frame goes. Whoever holds it writes; it is held during
// writes and while a file is begun, never while frames are synced.
type tail struct {
	sync.Mutex
	file    *file // the newest; nil: there is none
	old     bool  // another process wrote it: the next frame begins another
	off     int64
	number  uint32 // of the last frame
	synced  uint32 // the last frame that is on stable storage
	changes uint32 // tables of rows in the file
	asked   int64  // where the log was when a sync was last begun
	head    [frameHead]byte
	vec     [][]byte
}

var zeroPage [pageSize]byte

// syncEvery bounds the bytes that nobody had synced: those that a new file has to
// wait for, and that are read again after a crash.
const syncEvery = 8 << 20

// writeLocked adds a frame to the log and returns where it lies. What frees space
// may eat into the disk's reserve. After an error the next frame takes its place; if
// there is none, a restart may find it. REQUIRES tail.
func (h *Holder) writeLocked(x frame, table []byte, body [][]byte, frees bool) (run, error) {
	t := &h.tail
	if err := h.disk.Failed(); err != nil {
		return run{}, err
	}
	x.table = len(table)
	if t.file == nil || t.old || x.end(t.off) > h.o.FileBytes || !frees && h.outgrownLocked(x.end(t.off)) {
		if err := h.rotateLocked(frees); err != nil {
			return run{}, err
		}
	}
	end := x.end(t.off)
	if end > h.o.FileBytes {
		return run{}, store.Errorf(store.KindTooLarge, "write journal", "a frame of %d bytes", end-t.off)
	}
	if err := h.admitLocked(x.kind, end, frees); err != nil {
		return run{}, err
	}
	x.number, x.synced, x.changes = t.number+1, t.synced, x.changes+t.changes
	x.seal(t.head[:], t.file.seed, table)
	// The last page is written whole: of a file that is used again the kernel would
	// have to read it first.
	t.vec = append(append(append(t.vec[:0], t.head[:], table), body...), zeroPage[:alignUp(end, pageSize)-end])
	err := t.file.WriteVec(t.vec, t.off)
	clear(t.vec)
	if diskfs.Full(err) { // only without Allocate
		return run{}, noSpace(err)
	}
	if diskfs.Transient(err) {
		return run{}, unavailable("write journal", err)
	}
	if err != nil {
		return run{}, h.disk.Fail(err)
	}
	r := run{lsn: x.lsn, count: uint32(x.count), file: t.file.num, off: uint32(t.off), size: uint32(end - t.off)}
	t.off, t.number, t.changes = alignUp(end, frameStep), x.number, x.changes
	h.count.written.Add(int64(r.size))
	if t.off-t.asked > syncEvery {
		t.asked = t.off
		h.syncs.Start()
	}
	return r, nil
}

// changeLocked writes rows and applies them to the index. They are written again on
// another page, so that one that is damaged does not take them along. REQUIRES tail.
func (h *Holder) changeLocked(table []byte, frees bool) error {
	if _, err := h.writeLocked(frame{kind: kindRows, changes: 1}, table, nil, frees); err != nil {
		return err
	}
	if err := h.applyTable(table); err != nil {
		return err
	}
	h.tail.off = alignUp(h.tail.off, pageSize)
	if _, err := h.writeLocked(frame{kind: kindRows}, table, nil, true); !store.Is(err, store.KindNoSpace) {
		return err
	}
	return nil // once, then
}

// Sync returns when every frame that was written before it was called is on
// stable storage.
func (h *Holder) Sync(ctx context.Context) error {
	if err := h.begin(ctx); err != nil {
		return err
	}
	defer h.end()
	return h.syncs.Do(ctx)
}

// flush syncs what was written. The next frame begins on a page of its own, so
// that no write touches one that was synced: a page that is being written when
// the power fails may be lost whole.
func (h *Holder) flush() error {
	t := &h.tail
	t.Lock()
	newest, upto := t.file, t.number
	if err := h.disk.Failed(); err != nil || newest == nil || upto == t.synced {
		t.Unlock()
		return err
	}
	t.off = alignUp(t.off, pageSize)
	t.asked = t.off
	t.Unlock()

	h.count.fsyncs.Add(1)
	if err := newest.Sync(); err != nil {
		return h.disk.Fail(err)
	}
	t.Lock()
	defer t.Unlock()
	if t.file == newest {
		t.synced = max(t.synced, upto)
	}
	return nil
}

// rotateLocked begins a file. REQUIRES tail.
func (h *Holder) rotateLocked(frees bool) error {
	t := &h.tail
	if t.file != nil {
		// The new file's first frame tells of all that was written, and files may be
		// used again that hold what was dropped or moved: all that must be durable.
		h.count.fsyncs.Add(1)
		if err := t.file.Sync(); err != nil {
			return h.disk.Fail(err)
		}
		t.synced = t.number
		if err := h.removeLocked(); err != nil {
			return err
		}
	}
	f, err := h.takeFile(frees)
	if err != nil {
		return err
	}
	h.lastSeq++
	h.mu.Lock()
	if t.file != nil {
		t.file.end = t.off
	}
	f.begin(life{seq: h.lastSeq, salt: rand.Uint64(), last: h.lastID, boot: h.o.Boot})
	table := h.checkpointLocked()
	h.mu.Unlock()
	end := firstFrame + copies*alignUp(frameHead+int64(len(table)), pageSize)
	if err := h.reserveLocked(f, end); err != nil {
		return err
	}
	if f.fresh {
		if err := h.disk.FS().SyncDir(); diskfs.OutOfDescriptors(err) {
			return unavailable("write journal", err)
		} else if err != nil {
			return h.disk.Fail(err)
		}
		f.fresh = false
	}
	err = h.writeFirst(f, table)
	if err == nil {
		err = h.disk.BeginJournal()
	}
	if diskfs.Full(err) && h.disk.Failed() == nil {
		return noSpace(err)
	}
	if diskfs.Transient(err) && h.disk.Failed() == nil {
		return unavailable("write journal", err)
	}
	if err != nil {
		return h.disk.Fail(err)
	}
	t.file, t.old, t.number, t.synced, t.changes = f, false, copies, copies, 1
	t.off = end
	t.asked = t.off
	return nil
}

// copies is how often the table is there that a file begins with, each on pages of
// its own.
const copies = 2

// writeFirst makes a file that has begun a new life the newest one. If a sync fails, for
// want of space too, it may be that already, and nothing may be written to the one before.
func (h *Holder) writeFirst(f *file, table []byte) error {
	header := f.header(h.disk.Identity().UUID)
	if err := f.WriteVec([][]byte{header}, 0); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return h.disk.Fail(err)
	}
	vec := [][]byte{header}
	for n := range uint32(copies) {
		x := frame{kind: kindRows, table: len(table), number: n + 1, changes: 1}
		head := make([]byte, frameHead)
		x.seal(head, f.seed, table)
		vec = append(vec, head, table, zeroPage[:alignUp(x.end(0), pageSize)-x.end(0)])
	}
	if err := f.WriteVec(vec, pageSize); err != nil {
		return err
	}
	h.count.fsyncs.Add(2)
	if err := f.Sync(); err != nil {
		return h.disk.Fail(err)
	}
	return nil
}

// checkpointLocked returns the rows that tell of all that the holder knows.
func (h *Holder) checkpointLocked() (table []byte) {
	for _, f := range h.files {
		if f.live > 0 {
			table = appendRow(table, &row{kind: rowFile, number: f.num, a: f.seq, b: uint64(f.end)})
		}
	}
	for _, l := range h.logs {
		if l.fence > 0 {
			table = appendRow(table, &row{kind: rowFence, log: l.name, a: l.fence})
		}
		for _, s := range l.segments {
			r := s.row()
			table = appendRow(table, &r)
		}
	}
	return table
}
