// Package memfs is a [diskfs.FS] in memory for tests. Changes that were not synced
// can be lost, and changes can be made to fail.
package memfs

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/diskfs"
)

// pageSize is what a crash keeps or loses whole.
const pageSize = 4096

// FS is a directory in memory.
type FS struct {
	// Total is the size of the file system, in bytes.
	Total int64
	// Before, if set, is called with the name of each change, and may return the
	// error that the change gives instead of happening.
	Before func(op string) error
	// Tear has CrashClone leave garbage in some of the pages that were being
	// written.
	Tear bool

	mu     sync.Mutex
	files  map[string]*memFile
	synced map[string]*memFile // what the directory holds after a crash
	locked bool
}

var _ diskfs.FS = (*FS)(nil)

// New returns an empty directory on a file system of 1 GiB.
func New() *FS {
	return &FS{files: map[string]*memFile{}, synced: map[string]*memFile{}, Total: 1 << 30}
}

func (fs *FS) change(op string) error {
	if fs.Before == nil {
		return nil
	}
	return fs.Before(op)
}

// Create implements [diskfs.FS].
func (fs *FS) Create(name string) (diskfs.File, error) {
	if err := fs.change("create"); err != nil {
		return nil, err
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if fs.files[name] != nil {
		return nil, os.ErrExist
	}
	f := newFile(fs)
	fs.files[name] = f
	return f, nil
}

// Open implements [diskfs.FS].
func (fs *FS) Open(name string) (diskfs.File, error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f := fs.files[name]
	if f == nil {
		return nil, os.ErrNotExist
	}
	return f, nil
}

// Remove implements [diskfs.FS].
func (fs *FS) Remove(name string) error {
	if err := fs.change("remove"); err != nil {
		return err
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if fs.files[name] == nil {
		return os.ErrNotExist
	}
	delete(fs.files, name)
	return nil
}

// Rename implements [diskfs.FS].
func (fs *FS) Rename(from, to string) error {
	if err := fs.change("rename"); err != nil {
		return err
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.files[to] = fs.files[from]
	delete(fs.files, from)
	return nil
}

// List implements [diskfs.FS].
func (fs *FS) List() ([]string, error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return slices.Sorted(maps.Keys(fs.files)), nil
}

// SyncDir implements [diskfs.FS].
func (fs *FS) SyncDir() error {
	if err := fs.change("syncdir"); err != nil {
		return err
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.synced = maps.Clone(fs.files)
	return nil
}

type memLock struct{ fs *FS }

func (l memLock) Close() error {
	l.fs.mu.Lock()
	defer l.fs.mu.Unlock()
	l.fs.locked = false
	return nil
}

// Lock implements [diskfs.FS].
func (fs *FS) Lock(string) (io.Closer, error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if fs.locked {
		return nil, errors.New("locked")
	}
	fs.locked = true
	return memLock{fs}, nil
}

// Space implements [diskfs.FS].
func (fs *FS) Space() (total, free int64, err error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	free = fs.Total
	for _, f := range fs.files {
		free -= f.allocatedLocked()
	}
	return fs.Total, free, nil
}

// CrashClone returns what a crash now may leave: everything synced, and each
// unsynced change, a page of a write at a time, with the given probability.
func (fs *FS) CrashClone(rng *rand.Rand, keep float64) *FS {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	out := New()
	out.Total = fs.Total
	names := map[string]*memFile{}
	either := maps.Clone(fs.synced)
	maps.Copy(either, fs.files)
	for _, name := range slices.Sorted(maps.Keys(either)) {
		from := fs.synced
		if rng.Float64() < keep {
			from = fs.files
		}
		if f := from[name]; f != nil {
			names[name] = f
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		out.files[name] = names[name].crashCloneLocked(out, rng, keep)
	}
	out.synced = maps.Clone(out.files)
	return out
}

// Flip inverts a bit of a file, as rot would: on the platter.
func (fs *FS) Flip(name string, off int64) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f := fs.files[name]
	for _, b := range [][]byte{f.data, f.stable} {
		if off < int64(len(b)) {
			b[off] ^= 0x10
		}
	}
}

// Break makes the page at off unreadable, as a bad sector does, until its block is
// given back to the file system.
func (fs *FS) Break(name string, off int64) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.files[name].broken[off/pageSize] = true
}

type memFile struct {
	fs      *FS
	data    []byte
	stable  []byte         // at the last sync
	same    int64          // data and stable are equal below this offset
	pending []memChange    // since
	punched map[int64]bool // pages
	broken  map[int64]bool // pages that cannot be read
}

func newFile(fs *FS) *memFile {
	return &memFile{fs: fs, punched: map[int64]bool{}, broken: map[int64]bool{}}
}

// healthyLocked returns how many of the n bytes at off can be read.
func (f *memFile) healthyLocked(off, n int64) int64 {
	for p := off / pageSize; p*pageSize < off+n; p++ {
		if f.broken[p] {
			return max(0, p*pageSize-off)
		}
	}
	return n
}

// writableLocked refuses a change of a part of a page that cannot be read: the rest
// of it would have to be read first.
func (f *memFile) writableLocked(c memChange) error {
	for _, edge := range []int64{c.off, c.off + int64(len(c.bytes))} {
		if edge%pageSize != 0 && f.broken[edge/pageSize] {
			return unix.EIO
		}
	}
	return nil
}

// freeLocked gives the blocks of [from, to) back.
func (f *memFile) freeLocked(from, to int64) {
	maps.DeleteFunc(f.broken, func(p int64, _ bool) bool { return p*pageSize >= from && p*pageSize < to })
}

// memChange is a write of bytes, a punch (zeroes), or a truncation.
type memChange struct {
	off      int64
	bytes    []byte
	truncate bool
}

func (c memChange) apply(data []byte) []byte {
	if c.truncate {
		if c.off <= int64(len(data)) {
			return slices.Clone(data[:c.off])
		}
		return append(slices.Clone(data), make([]byte, c.off-int64(len(data)))...)
	}
	if end := c.off + int64(len(c.bytes)); end > int64(len(data)) {
		data = append(data, make([]byte, end-int64(len(data)))...)
	}
	copy(data[c.off:], c.bytes)
	return data
}

func (f *memFile) crashCloneLocked(fs *FS, rng *rand.Rand, keep float64) *memFile {
	data := slices.Clone(f.stable)
	for _, c := range f.pending {
		if c.truncate {
			if rng.Float64() < keep {
				data = c.apply(data)
			}
			continue
		}
		for len(c.bytes) > 0 {
			n := min(len(c.bytes), int(pageSize-c.off%pageSize))
			if rng.Float64() < keep {
				data = memChange{off: c.off, bytes: c.bytes[:n]}.apply(data)
			} else if f.fs.Tear && rng.IntN(4) == 0 {
				data = memChange{off: c.off &^ (pageSize - 1), bytes: bytes.Repeat([]byte{0xA5}, pageSize)}.apply(data)
			}
			c.off, c.bytes = c.off+int64(n), c.bytes[n:]
		}
	}
	out := &memFile{fs: fs, data: data, stable: slices.Clone(data), punched: maps.Clone(f.punched), broken: maps.Clone(f.broken)}
	out.freeLocked(int64(len(data)), math.MaxInt64)
	return out
}

func (f *memFile) allocatedLocked() int64 { return int64(len(f.data)) - int64(len(f.punched))*pageSize }

func (f *memFile) ReadAt(b []byte, off int64) (int, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if off >= int64(len(f.data)) {
		return 0, io.EOF
	}
	n := copy(b, f.data[off:])
	if healthy := f.healthyLocked(off, int64(n)); healthy < int64(n) {
		return int(healthy), unix.EIO
	}
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

func (f *memFile) do(op string, c memChange) error {
	if err := f.fs.change(op); err != nil {
		return err
	}
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if err := f.writableLocked(c); err != nil {
		return err
	}
	f.changeLocked(c)
	if c.truncate {
		f.freeLocked(c.off, math.MaxInt64)
	}
	return nil
}

func (f *memFile) changeLocked(c memChange) {
	f.data = c.apply(f.data)
	f.pending = append(f.pending, c)
	f.same = min(f.same, c.off)
}

// WriteVec leaves half of the bytes behind when it fails for lack of space.
func (f *memFile) WriteVec(bufs [][]byte, off int64) error {
	all := slices.Concat(bufs...)
	err := f.do("write", memChange{off: off, bytes: all})
	if errors.Is(err, unix.ENOSPC) {
		f.fs.mu.Lock()
		defer f.fs.mu.Unlock()
		f.changeLocked(memChange{off: off, bytes: all[:len(all)/2]})
	}
	return err
}

// Sync that fails forgets what was dirty, as Linux does: it stays readable until
// it is evicted, and is never written.
func (f *memFile) Sync() error {
	err := f.fs.change("sync")
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if err == nil {
		f.stable = append(f.stable[:f.same], f.data[f.same:]...)
		f.same = int64(len(f.data))
	}
	f.pending = nil
	return err
}

func (f *memFile) Truncate(size int64) error {
	return f.do("truncate", memChange{off: size, truncate: true})
}

func (f *memFile) Allocate(int64, int64) error { return nil }

func (f *memFile) Punch(off, n int64) error {
	if err := f.do("punch", memChange{off: off, bytes: make([]byte, n)}); err != nil {
		return err
	}
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	for p := off / pageSize; p < (off+n)/pageSize; p++ {
		f.punched[p] = true
	}
	f.freeLocked(off, off+n)
	return nil
}

func (f *memFile) DropCache(int64, int64) {}
func (f *memFile) Close() error           { return nil }

func (f *memFile) Stat() (size, allocated int64, err error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	return int64(len(f.data)), f.allocatedLocked(), nil
}
