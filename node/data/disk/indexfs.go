package disk

import (
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/diskfs"
)

// NewTableCache returns a cache of open index tables for all disks of a node; see
// [Options.Tables]. It takes a sixteenth of the process's descriptors. Unref it when done.
func NewTableCache() *pebble.FileCache {
	const shards = 4
	return pebble.NewFileCache(shards, min(max(diskfs.DescriptorLimit()/16, 16), 1<<14))
}

// descriptorTimeout is how long an index waits for a descriptor.
const descriptorTimeout = 2 * time.Second

// indexFS is the file system of an index. It waits briefly for descriptors. It also hides the
// errors that Pebble does not survive: those of the write-ahead log and of directory syncs, and
// those of the last steps of opening, when its background work has begun. They break the index
// instead, before any commit that they affect returns.
type indexFS struct {
	vfs.FS
	x *index
	// transient is an error of the host that a call has met. Pebble does not pass on every cause.
	transient atomic.Pointer[error]
	logBegun  atomic.Bool
}

func (fs *indexFS) try(op func() error) error {
	err := diskfs.Retry(descriptorTimeout, op)
	if diskfs.Transient(err) {
		fs.transient.Store(&err)
	}
	return err
}

func tryFor[T any](fs *indexFS, op func() (T, error)) (result T, err error) {
	err = fs.try(func() error {
		result, err = op()
		return err
	})
	return result, err
}

// Open implements vfs.FS.
func (fs *indexFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	return tryFor(fs, func() (vfs.File, error) { return fs.FS.Open(name, opts...) })
}

// OpenDir implements vfs.FS.
func (fs *indexFS) OpenDir(name string) (vfs.File, error) {
	dir, err := tryFor(fs, func() (vfs.File, error) { return fs.FS.OpenDir(name) })
	if err != nil {
		return nil, err
	}
	return indexDir{dir, fs.x}, nil
}

type indexDir struct {
	vfs.File
	x *index
}

// Sync implements vfs.File.
func (d indexDir) Sync() error {
	if err := d.File.Sync(); err != nil {
		d.x.fail(err)
	}
	return nil
}

// Rename implements vfs.FS. Pebble renames only the file of its options, which it can do without.
func (fs *indexFS) Rename(old, name string) error {
	if fs.x.err() != nil {
		return nil
	}
	if err := fs.FS.Rename(old, name); err != nil {
		fs.x.fail(err)
	}
	return nil
}

// List implements vfs.FS.
func (fs *indexFS) List(dir string) ([]string, error) {
	names, err := tryFor(fs, func() ([]string, error) { return fs.FS.List(dir) })
	if err != nil && fs.logBegun.Load() { // Pebble is looking for obsolete files
		fs.x.fail(err)
		return nil, nil
	}
	return names, err
}

// Stat implements vfs.FS.
func (fs *indexFS) Stat(name string) (vfs.FileInfo, error) {
	return tryFor(fs, func() (vfs.FileInfo, error) { return fs.FS.Stat(name) })
}

// Create implements vfs.FS.
func (fs *indexFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.create(name, func() (vfs.File, error) { return fs.FS.Create(name, c) })
}

// ReuseForWrite implements vfs.FS.
func (fs *indexFS) ReuseForWrite(old, name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.create(name, func() (vfs.File, error) {
		f, err := fs.FS.ReuseForWrite(old, name, c)
		if diskfs.OutOfDescriptors(err) { // it is renamed already
			old = name
		}
		return f, err
	})
}

// Unwrap implements vfs.FS.
func (fs *indexFS) Unwrap() vfs.FS { return fs.FS }

func (fs *indexFS) create(name string, open func() (vfs.File, error)) (vfs.File, error) {
	switch filepath.Ext(name) {
	case ".log":
		fs.logBegun.Store(true)
	case ".dbtmp": // the options
	default:
		return tryFor(fs, open)
	}
	log := &logFile{x: fs.x}
	log.do(func() (err error) {
		log.File, err = tryFor(fs, open)
		if err != nil {
			log.File = nil
		}
		return err
	})
	return log, nil
}

// logFile is a write-ahead log, or the options, and takes no more changes once its index is broken. File is nil
// if that happened before it was created.
type logFile struct {
	vfs.File
	x *index
}

func (f *logFile) do(op func() error) {
	if f.x.err() != nil {
		return
	}
	if err := op(); err != nil {
		f.x.fail(err)
	}
}

// Write implements vfs.File.
func (f *logFile) Write(p []byte) (int, error) {
	f.do(func() error {
		_, err := f.File.Write(p)
		return err
	})
	return len(p), nil
}

// Sync implements vfs.File.
func (f *logFile) Sync() error {
	f.do(func() error { return f.File.Sync() })
	return nil
}

// SyncData implements vfs.File.
func (f *logFile) SyncData() error {
	f.do(func() error { return f.File.SyncData() })
	return nil
}

// SyncTo implements vfs.File. It only starts writeback, which can be left to the next sync.
func (f *logFile) SyncTo(int64) (bool, error) { return false, nil }

// Preallocate implements vfs.File.
func (f *logFile) Preallocate(off, n int64) error {
	if f.File != nil {
		_ = f.File.Preallocate(off, n) // without it the writes take the space
	}
	return nil
}

// Stat implements vfs.File. Pebble asks only for the size of a log that it reuses.
func (f *logFile) Stat() (vfs.FileInfo, error) {
	if f.File == nil {
		return emptyFileInfo{}, nil
	}
	return f.File.Stat()
}

type emptyFileInfo struct{ vfs.FileInfo }

// Size implements vfs.FileInfo.
func (emptyFileInfo) Size() int64 { return 0 }

// Fd implements vfs.File.
func (f *logFile) Fd() uintptr {
	if f.File == nil {
		return vfs.InvalidFd
	}
	return f.File.Fd()
}

// Close implements vfs.File.
func (f *logFile) Close() error {
	if f.File == nil {
		return nil
	}
	if err := f.File.Close(); err != nil {
		f.x.fail(err)
	}
	return nil
}
