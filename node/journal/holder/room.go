package holder

import (
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/store"
)

// A file is allocated whole if the disk has that much room outside its reserve. Otherwise it is
// short, and grows with each frame. Every opening begins a file, and the reserve of a small disk is
// less than a whole one.

// takeFile returns the file for the next life, one that was free or a new one.
// REQUIRES tail, and that all frames are synced.
func (h *Holder) takeFile(frees bool) (*file, error) {
	free := h.bestFreeFile()
	refused := h.lookForRoom()
	if free != nil {
		return free, nil
	}
	if refused != nil && !frees {
		return nil, refused
	}
	return h.createFile(frees)
}

// bestFreeFile returns the largest free file, or nil. Among equals it takes the one that was used
// last, whose pages the kernel still has in memory. REQUIRES tail.
func (h *Holder) bestFreeFile() (best *file) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, f := range h.files {
		if h.freeLocked(f) && (best == nil || f.room > best.room || f.room == best.room && f.seq > best.seq) {
			best = f
		}
	}
	return best
}

// freeLocked reports whether nothing in a file is needed. REQUIRES tail.
func (h *Holder) freeLocked(f *file) bool { return f.live == 0 && f.readers == 0 && f != h.tail.file }

// lookForRoom returns why no whole file can be had for the next records, and records that for
// [Stats.Full]. REQUIRES tail.
func (h *Holder) lookForRoom() (refused error) {
	free := h.bestFreeFile()
	files := int64(len(h.files))
	switch {
	case free != nil:
		refused = h.roomFor(h.o.FileBytes-free.room, false)
	case (files+1)*h.o.FileBytes > h.o.MaxBytes:
		refused = noSpace(fmt.Errorf("it has %d files", files))
	default:
		refused = h.roomFor(h.o.FileBytes, false)
	}
	h.full.Store(refused != nil)
	return refused
}

// roomFor asks the disk for n more bytes.
func (h *Holder) roomFor(n int64, frees bool) error {
	if n <= 0 {
		return nil
	}
	err := h.disk.Room(n, frees)
	if err != nil {
		return noSpace(err)
	}
	return nil
}

// createFile makes a file, which is short unless it is for records. REQUIRES tail.
func (h *Holder) createFile(frees bool) (*file, error) {
	num := uint32(1)
	for _, f := range h.files {
		num = max(num, f.num+1)
	}
	fs := h.disk.FS()
	raw, err := fs.Create(fileName(num))
	switch {
	case diskfs.Full(err):
		return nil, noSpace(err)
	case diskfs.Transient(err):
		return nil, unavailable("write journal", err)
	case err != nil:
		return nil, fmt.Errorf("create %s: %w", fileName(num), err)
	}
	f := &file{File: raw, num: num, fresh: true}
	if !frees {
		err = h.allocateNew(f)
	}
	if err != nil {
		h.full.Store(true)
		return nil, errors.Join(err, raw.Close(), fs.Remove(fileName(num)))
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.files[num] = f
	return f, nil
}

// allocateNew allocates all of a new file.
func (h *Holder) allocateNew(f *file) error {
	err := f.Allocate(0, h.o.FileBytes)
	if diskfs.Full(err) { // after any other error the writes take the space
		return noSpace(err)
	}
	// Other disks on this filesystem may have counted on the same room. Room asks for twice its
	// argument, so this is the space into which the file is flushed.
	err = h.disk.Room(h.o.FileBytes/2, false)
	if store.Is(err, store.KindNoSpace) {
		return noSpace(err)
	}
	f.room = h.o.FileBytes
	h.disk.Took(f.room)
	return nil
}

// outgrownLocked reports whether the newest file is too short for a frame that ends at end, while a
// whole one is free. REQUIRES tail.
func (h *Holder) outgrownLocked(end int64) bool {
	if end <= h.tail.file.room {
		return false
	}
	free := h.bestFreeFile()
	return free != nil && free.room == h.o.FileBytes
}

// admitLocked makes room in the newest file for a frame that ends at end. Only the filesystem can
// refuse the rows of a fence or a drop. REQUIRES tail.
func (h *Holder) admitLocked(kind byte, end int64, frees bool) error {
	f := h.tail.file
	if kind == kindRecords || !frees {
		err := h.roomFor(alignUp(end, pageSize)-f.room, frees)
		if err != nil {
			h.full.Store(true)
			return err
		}
	}
	return h.reserveLocked(f, end)
}

// reserveLocked allocates a short file up to end, or whole if the disk has room. REQUIRES tail.
func (h *Holder) reserveLocked(f *file, end int64) error {
	room := alignUp(end, pageSize)
	if room <= f.room {
		return nil
	}
	if h.roomFor(h.o.FileBytes-f.room, false) == nil {
		room = h.o.FileBytes
	}
	err := f.Allocate(f.room, room-f.room)
	if diskfs.Full(err) { // after any other error the writes take the space
		return noSpace(err)
	}
	h.disk.Took(room - f.room)
	f.room = room
	return nil
}
