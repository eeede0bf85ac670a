package handover

import (
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Key identifies a record of a [StateTable]. Kind is never 0.
type Key struct{ Kind, A, B uint64 }

// Value is the content of a record. A crash during an update leaves each word either old or new.
type Value [5]uint64

// Records are the content of a state table.
type Records map[Key]Value

// slot is a record in memory. Its first word, the kind, is written last and cleared first.
type slot [8]uint64

// stateTableSlots is the capacity of a state table. Only pages that were used take memory.
const stateTableSlots = 1 << 22

// Slot 0 is the header.
const (
	headerUsed     = 0 // the number of slots that were ever used
	headerOverflow = 1 // set if a record did not fit
)

// StateTable is a set of small records in shared memory, which outlives the process that writes it. An
// update makes no system call. Methods may be called concurrently, and do nothing on nil.
type StateTable struct {
	file *os.File

	mu    sync.Mutex
	slots []slot
	index map[Key]uint32
	free  []uint32
}

// NewStateTable returns an empty state table, which stays mapped until the process ends.
func NewStateTable() (*StateTable, error) {
	fd, err := unix.MemfdCreate("cairn-state", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	l := &StateTable{file: os.NewFile(uintptr(fd), "stateTable"), index: make(map[Key]uint32)}
	const size = stateTableSlots * int(unsafe.Sizeof(slot{}))
	var memory []byte
	err = l.file.Truncate(int64(size))
	if err == nil {
		memory, err = unix.Mmap(fd, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	}
	if err != nil {
		return nil, errors.Join(err, l.file.Close())
	}
	l.slots = unsafe.Slice((*slot)(unsafe.Pointer(&memory[0])), stateTableSlots)
	return l, nil
}

// File returns what [ReadStateTable] reads.
func (l *StateTable) File() *os.File { return l.file }

// Set adds a record or updates it.
func (l *StateTable) Set(k Key, v Value) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	at, ok := l.index[k]
	if !ok {
		at = l.allocateLocked()
		if at == 0 {
			return
		}
		l.index[k] = at
	}
	s := &l.slots[at]
	s[1], s[2] = k.A, k.B
	for i, w := range v {
		if s[3+i] != w {
			atomic.StoreUint64(&s[3+i], w)
		}
	}
	atomic.StoreUint64(&s[0], k.Kind)
}

// allocateLocked returns an empty slot, or 0 if there is none.
func (l *StateTable) allocateLocked() uint32 {
	if n := len(l.free); n > 0 {
		at := l.free[n-1]
		l.free = l.free[:n-1]
		return at
	}
	header := &l.slots[0]
	if int(header[headerUsed]) == len(l.slots)-1 {
		atomic.StoreUint64(&header[headerOverflow], 1)
		return 0
	}
	return uint32(atomic.AddUint64(&header[headerUsed], 1))
}

// Delete removes a record if it exists.
func (l *StateTable) Delete(k Key) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.deleteLocked(k)
}

// DeleteFunc removes the records for which del returns true.
func (l *StateTable) DeleteFunc(del func(Key) bool) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for k := range l.index {
		if del(k) {
			l.deleteLocked(k)
		}
	}
}

func (l *StateTable) deleteLocked(k Key) {
	if at, ok := l.index[k]; ok {
		atomic.StoreUint64(&l.slots[at][0], 0)
		delete(l.index, k)
		l.free = append(l.free, at)
	}
}

// ReadStateTable returns the records of a state table that is not being written.
func ReadStateTable(f *os.File) (Records, error) {
	read := func(n uint64) ([]slot, error) {
		slots := make([]slot, n)
		_, err := f.ReadAt(unsafe.Slice((*byte)(unsafe.Pointer(&slots[0])), uintptr(n)*unsafe.Sizeof(slot{})), 0)
		return slots, err
	}
	slots, err := read(1)
	if err != nil {
		return nil, err
	}
	if slots[0][headerOverflow] != 0 {
		return nil, errors.New("the process had more open files and locks than can be recovered")
	}
	slots, err = read(1 + slots[0][headerUsed])
	if err != nil {
		return nil, err
	}
	records := make(Records)
	for _, s := range slots[1:] {
		if s[0] != 0 {
			records[Key{s[0], s[1], s[2]}] = Value(s[3:])
		}
	}
	return records, nil
}
