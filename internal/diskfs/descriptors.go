package diskfs

import (
	"container/list"
	"fmt"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// The cache of descriptors takes an eighth of the process's limit, within these bounds.
const (
	cacheShare = 8
	minCached  = 4
	maxCached  = 1 << 16
)

// DescriptorLimit returns how many files the process may open.
func DescriptorLimit() int {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil {
		return 1024 // the usual default
	}
	return int(min(limit.Cur, 1<<30))
}

// descriptors is one cache for all directories, because the limit is the process's.
var descriptors descriptorCache

// descriptorCache bounds the open descriptors of [OS] files, and evicts by the clock algorithm.
// A call on a file that has its descriptor does not touch the cache.
type descriptorCache struct {
	mu   sync.Mutex // taken before osFile.mu; never held during I/O
	open list.List  // of *osFile; the front is the next candidate for eviction
}

// descriptor is the state of an osFile that the cache shares.
type descriptor struct {
	mu      sync.Mutex
	file    *os.File      // nil while it is evicted
	entry   *list.Element // in the cache; changed with both locks held
	users   int
	touched bool // used since the clock last passed
	closed  bool

	// The kernel may forget a failed writeback once a file has no descriptor. So a file keeps
	// its descriptor from a write until a sync has covered it.
	changes   uint64 // counts them
	lastWrite uint64 // the change that last wrote data
	synced    uint64 // the last change that a sync covered
}

// add gives f a descriptor and counts the caller as its user. If f has one already, file is closed.
func (c *descriptorCache) add(f *osFile, file *os.File) *os.File {
	capacity := min(max(DescriptorLimit()/cacheShare, minCached), maxCached)
	var spare []*os.File
	c.mu.Lock()
	f.mu.Lock()
	if f.file == nil {
		f.file, f.entry = file, c.open.PushBack(f)
	} else {
		spare = append(spare, file)
	}
	f.users++
	file = f.file
	f.mu.Unlock()
	spare = append(spare, c.evictLocked(capacity)...)
	c.mu.Unlock()
	closeAll(spare)
	return file
}

// shed closes half of the descriptors, as far as they are idle, and returns how many.
func (c *descriptorCache) shed() int {
	c.mu.Lock()
	evicted := c.evictLocked(c.open.Len() / 2)
	c.mu.Unlock()
	closeAll(evicted)
	return len(evicted)
}

// evictLocked takes idle descriptors out until keep are left. The caller closes them.
func (c *descriptorCache) evictLocked(keep int) (evicted []*os.File) {
	for steps := 2 * c.open.Len(); steps > 0 && c.open.Len() > keep; steps-- {
		f := c.open.Front().Value.(*osFile)
		f.mu.Lock()
		if f.touched || f.users > 0 || f.lastWrite > f.synced {
			f.touched = false
			c.open.MoveToBack(f.entry)
		} else {
			evicted = append(evicted, c.removeLocked(f))
		}
		f.mu.Unlock()
	}
	return evicted
}

// removeLocked takes the descriptor from f. REQUIRES f.mu too.
func (c *descriptorCache) removeLocked(f *osFile) *os.File {
	file := f.file
	c.open.Remove(f.entry)
	f.file, f.entry = nil, nil
	return file
}

func closeAll(files []*os.File) {
	for _, file := range files {
		_ = file.Close() // all its writes are synced
	}
}

// openFile is [os.OpenFile] that takes descriptors from the cache if there are none left.
func openFile(path string, flag int) (*os.File, error) {
	for {
		file, err := os.OpenFile(path, flag, 0o600)
		if !OutOfDescriptors(err) || descriptors.shed() == 0 {
			return file, err
		}
	}
}

// acquire returns the descriptor of f, which stays open until release or changed is called.
func (f *osFile) acquire() (*os.File, error) {
	f.mu.Lock()
	file, closed := f.file, f.closed
	if file != nil {
		f.users++
		f.touched = true
	}
	f.mu.Unlock()
	switch {
	case file != nil:
		return file, nil
	case closed:
		return nil, os.ErrClosed
	}
	file, err := f.reopen(os.O_RDWR)
	if err != nil {
		return nil, err
	}
	return descriptors.add(f, file), nil
}

// acquireToRead is acquire for a call that changes nothing. A file that can no longer be opened
// for writing, as on a filesystem that became read-only after an error, gets a descriptor that is
// not cached.
func (f *osFile) acquireToRead() (file *os.File, cached bool, err error) {
	file, err = f.acquire()
	if !Denied(err) {
		return file, true, err
	}
	file, err = f.reopen(os.O_RDONLY)
	return file, false, err
}

func (f *osFile) releaseRead(file *os.File, cached bool) {
	if cached {
		f.release()
		return
	}
	_ = file.Close() // nothing was written
}

// reopen opens the file again by its name.
func (f *osFile) reopen(flag int) (*os.File, error) {
	file, inode, err := f.fs.openInode(f.name, flag)
	if err != nil {
		return nil, err
	}
	if inode != f.inode {
		_ = file.Close() // nothing was written
		return nil, fmt.Errorf("%s was replaced by another file: %w", f.fs.path(f.name), os.ErrNotExist)
	}
	return file, nil
}

// KeepOpen exempts a file from eviction until it is closed, so that it can be used after its removal.
func KeepOpen(f File) error {
	cached, ok := f.(*osFile)
	if !ok {
		return nil
	}
	_, err := cached.acquire()
	return err
}

func (f *osFile) release() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.users--
}

// changed is release after a change of the file; wrote says that it was a write of data.
func (f *osFile) changed(wrote bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.users--
	f.changes++
	if wrote {
		f.lastWrite = f.changes
	}
}

// Sync needs no new descriptor after a write, nor when nothing has changed since the last one.
func (f *osFile) Sync() error {
	f.mu.Lock()
	upto := f.changes
	needless := f.file == nil && !f.closed && f.synced == upto
	f.mu.Unlock()
	if needless {
		return nil
	}
	file, err := f.acquire()
	if err != nil {
		return err
	}
	defer f.release()
	if err := unix.Fdatasync(int(file.Fd())); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.synced = max(f.synced, upto)
	return nil
}

// Close must not overlap other calls.
func (f *osFile) Close() error {
	var file *os.File
	descriptors.mu.Lock()
	f.mu.Lock()
	f.closed = true
	if f.file != nil {
		file = descriptors.removeLocked(f)
	}
	f.mu.Unlock()
	descriptors.mu.Unlock()
	if file == nil {
		return nil
	}
	return file.Close()
}
