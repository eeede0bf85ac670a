package fusefs

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/handover"
)

// handle is an open file, with those who took locks through it.
type handle struct {
	mount.File
	ino        machine.Ino
	writable   bool
	place      uint64
	stateTable *handover.StateTable
	closing    atomic.Bool
	ended      sync.Once // see bridge.end

	mu     sync.Mutex
	owners []owner
}

// owner is whom locks belong to. All of its locks on an inode go together.
type owner struct {
	ID   uint64
	Kind machine.LockKind
}

// locks notes that an owner takes a lock through the file.
func (h *handle) locks(o owner) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !slices.Contains(h.owners, o) {
		h.owners = append(h.owners, o)
		h.stateTable.Set(h.ownerKey(o), handover.Value{})
	}
}

// flushed notes that a process has no record locks any more, and reports whether it had taken
// any through the file.
func (h *handle) flushed(id uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	i := slices.Index(h.owners, owner{id, machine.LockPOSIX})
	if i < 0 {
		return false
	}
	h.stateTable.Delete(h.ownerKey(h.owners[i]))
	h.owners = slices.Delete(h.owners, i, i+1)
	return true
}

// handles are the open files; the kernel names them by their place.
type handles struct {
	mu   sync.RWMutex
	list []*handle
	free []uint64 // places that are empty

	stateTable *handover.StateTable
	holders    holders
}

func (t *handles) add(h *handle) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := len(t.free); n > 0 {
		at := t.free[n-1]
		t.free = t.free[:n-1]
		return t.putLocked(at, h)
	}
	t.list = append(t.list, nil)
	return t.putLocked(uint64(len(t.list)-1), h)
}

func (t *handles) putLocked(at uint64, h *handle) uint64 {
	t.list[at], h.place, h.stateTable = h, at, t.stateTable
	for _, o := range h.owners {
		t.stateTable.Set(h.ownerKey(o), handover.Value{})
	}
	h.record()
	return at
}

func (t *handles) get(fh uint64) *handle {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.list[fh]
}

// remove frees the place of a file that has ended.
func (t *handles) remove(fh uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if fh >= uint64(len(t.list)) || t.list[fh] == nil {
		return
	}
	h := t.list[fh]
	for _, o := range h.owners {
		t.stateTable.Delete(h.ownerKey(o))
	}
	t.stateTable.Delete(h.key())
	t.list[fh] = nil
	t.free = append(t.free, fh)
}

// place puts a file where the kernel knows it by.
func (t *handles) place(at uint64, h *handle) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for uint64(len(t.list)) <= at {
		t.free = append(t.free, uint64(len(t.list)))
		t.list = append(t.list, nil)
	}
	t.free = slices.DeleteFunc(t.free, func(f uint64) bool { return f == at })
	t.putLocked(at, h)
}

// takeAll returns all that are open. Nothing is asked of them any more.
func (t *handles) takeAll() []*handle {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := slices.DeleteFunc(t.list, func(h *handle) bool { return h == nil })
	t.list, t.free = nil, nil
	return all
}
