package mirror

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/diskfs"
)

// FS is the operating system's file system, with the changes below one directory mirrored while a
// mirror is attached. A failure of the mirror detaches it and is not reported to the caller,
// unless the mirror cannot be revoked.
type FS struct {
	vfs.FS
	dir string
	log *slog.Logger

	probe                   func(path string) (hung bool)
	stallAfter, hangTimeout time.Duration // shorter in tests
	copyTimeout             time.Duration // shorter in tests

	// changes is held shared by each change, and exclusively while a mirror is attached.
	changes sync.RWMutex
	current atomic.Pointer[generation] // nil: there is no mirror
	stall   atomic.Pointer[stall]

	halted atomic.Pointer[error]          // the result of all syncs; see Halt
	newer  func(dir string) (bool, error) // see Protect
	made   sync.Map                       // the names of this process's generations

	mu      sync.Mutex                // never held during I/O
	overdue map[string][]<-chan error // by disk path: operations that were given up and have not returned
	open    map[*file]bool            // for writing
	problem error                     // why there is no mirror

	drainedBefore, drainedAfter []string // see SetDrained; guarded by changes
}

// New returns a file system without a mirror. All files that it changes must be below dir.
// hung reports whether the disk at a path is known to complete no writes, and must not wait for it.
func New(dir string, log *slog.Logger, hung func(path string) bool) *FS {
	return &FS{
		FS: vfs.Default, dir: dir, log: log, probe: hung, stallAfter: stallAfter, hangTimeout: hangTimeout,
		copyTimeout: copyTimeout, overdue: map[string][]<-chan error{}, open: map[*file]bool{},
	}
}

// Unwrap implements vfs.FS.
func (m *FS) Unwrap() vfs.FS { return m.FS }

// Disk returns the path of the disk that has the mirror. Without a mirror it returns "". The error
// says why there is none, or why it cannot be relied on.
func (m *FS) Disk() (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if g := m.current.Load(); g != nil {
		return g.disk.Path, g.doubt
	}
	return "", m.problem
}

// Explain sets the error that [FS.Disk] returns while there is no mirror. nil: none is needed.
func (m *FS) Explain(problem error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.problem = problem
}

func (m *FS) relative(name string) string {
	rel, _ := filepath.Rel(m.dir, name) // the mirror rejects what is not below dir
	return rel
}

// mirrored runs a change of the directory and, if that succeeds, of the mirror.
func (m *FS) mirrored(original func() error, copy func(*generation) error) error {
	m.changes.RLock()
	defer m.changes.RUnlock()
	err := original()
	if g := m.current.Load(); g != nil && err == nil {
		m.await(g, begin(g, copy))
	}
	return err
}

// synced runs a sync of the directory and of the mirror at the same time.
func (m *FS) synced(original func() error, copy func(*generation) error) error {
	m.changes.RLock()
	defer m.changes.RUnlock()
	if g := m.current.Load(); g != nil {
		defer m.await(g, begin(g, copy))
	}
	return original()
}

// sync is synced for a call on whose success a change may be acknowledged.
func (m *FS) sync(original func() error, copy func(*generation) error) error {
	err := m.synced(original, copy)
	if halted := m.halted.Load(); halted != nil {
		return *halted
	}
	return err
}

func begin(g *generation, copy func(*generation) error) <-chan error {
	done := make(chan error, 1)
	go func() { done <- diskfs.Retry(descriptorTimeout, func() error { return copy(g) }) }()
	return done
}

// Create implements vfs.FS.
func (m *FS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return m.openFile(name, func() (vfs.File, error) { return m.FS.Create(name, c) }, func(g *generation) error {
		return ignoreMissing(g.root.Remove(m.relative(name))) // Create makes a new inode
	})
}

// OpenReadWrite implements vfs.FS.
func (m *FS) OpenReadWrite(name string, c vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return m.openFile(name, func() (vfs.File, error) { return m.FS.OpenReadWrite(name, c, opts...) }, func(*generation) error { return nil })
}

// ReuseForWrite implements vfs.FS.
func (m *FS) ReuseForWrite(old, name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if err := m.Rename(old, name); err != nil {
		return nil, err
	}
	return m.OpenReadWrite(name, c)
}

func (m *FS) openFile(name string, open func() (vfs.File, error), prepare func(*generation) error) (vfs.File, error) {
	f := &file{m: m, name: m.relative(name)}
	err := m.mirrored(func() (err error) {
		f.File, err = open()
		if err == nil {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.open[f] = true
		}
		return err
	}, func(g *generation) error {
		if err := prepare(g); err != nil {
			return err
		}
		return g.openCopy(f, m.relative(name))
	})
	if err != nil {
		return nil, err
	}
	return f, nil
}

// OpenDir implements vfs.FS.
func (m *FS) OpenDir(name string) (vfs.File, error) {
	f, err := m.FS.OpenDir(name)
	if rel := m.relative(name); err == nil && filepath.IsLocal(rel) {
		return &directory{File: f, m: m, name: rel}, nil
	}
	return f, err
}

// Link implements vfs.FS.
func (m *FS) Link(old, name string) error {
	return m.mirrored(func() error { return m.FS.Link(old, name) }, func(g *generation) error {
		return g.root.Link(m.relative(old), m.relative(name))
	})
}

// Rename implements vfs.FS.
func (m *FS) Rename(old, name string) error {
	return m.mirrored(func() error { return m.renamed(m.FS.Rename(old, name), old, name) }, func(g *generation) error {
		return g.root.Rename(m.relative(old), m.relative(name))
	})
}

// Remove implements vfs.FS.
func (m *FS) Remove(name string) error {
	return m.mirrored(func() error { return m.renamed(m.FS.Remove(name), name, "") }, func(g *generation) error {
		return ignoreMissing(g.root.Remove(m.relative(name)))
	})
}

// RemoveAll implements vfs.FS.
func (m *FS) RemoveAll(name string) error {
	return m.mirrored(func() error { return m.FS.RemoveAll(name) }, func(g *generation) error { return g.root.RemoveAll(m.relative(name)) })
}

// MkdirAll implements vfs.FS.
func (m *FS) MkdirAll(dir string, perm os.FileMode) error {
	return m.mirrored(func() error { return m.FS.MkdirAll(dir, perm) }, func(g *generation) error { return g.root.MkdirAll(m.relative(dir), 0o700) })
}

// renamed keeps the names of the open files, unless err says that nothing happened. A file that is
// replaced or removed has none.
func (m *FS) renamed(err error, old, name string) error {
	if err != nil {
		return err
	}
	from, to := m.relative(old), ""
	if name != "" {
		to = m.relative(name)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for f := range m.open {
		switch f.name {
		case from:
			f.name = to
		case to:
			f.name = ""
		}
	}
	return nil
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// file is a file that is open for writing.
type file struct {
	vfs.File
	m      *FS
	name   string // relative; guarded by m.mu
	offset int64  // of the next Write
}

// Write implements vfs.File.
func (f *file) Write(p []byte) (n int, err error) {
	n, err = f.WriteAt(p, f.offset)
	if err != nil {
		return 0, err // the mirror has none of it, so a retry must write all again
	}
	f.offset += int64(n)
	return n, nil
}

// WriteAt implements vfs.File.
func (f *file) WriteAt(p []byte, off int64) (n int, err error) {
	err = f.m.mirrored(func() (err error) {
		n, err = f.File.WriteAt(p, off)
		return err
	}, f.onCopy(func(c *os.File) error {
		_, err := c.WriteAt(p, off)
		return err
	}))
	return n, err
}

// Sync implements vfs.File.
func (f *file) Sync() error { return f.m.sync(f.File.Sync, f.onCopy((*os.File).Sync)) }

// SyncData implements vfs.File.
func (f *file) SyncData() error { return f.m.sync(f.File.SyncData, f.onCopy((*os.File).Sync)) }

// SyncTo implements vfs.File. It never counts as a full sync, because it leaves the mirror out.
func (f *file) SyncTo(length int64) (bool, error) {
	_, err := f.File.SyncTo(length)
	return false, err
}

// Close implements vfs.File.
func (f *file) Close() error {
	return f.m.synced(func() error {
		f.m.mu.Lock()
		delete(f.m.open, f)
		f.m.mu.Unlock()
		return f.File.Close()
	}, func(g *generation) error { return g.closeCopy(f) })
}

// onCopy returns an operation on the file's copy. A file without a name has none.
func (f *file) onCopy(op func(*os.File) error) func(*generation) error {
	return func(g *generation) error {
		if c, ok := g.copies.Load(f); ok {
			return op(c.(*os.File))
		}
		return nil
	}
}

// directory is a directory that is open to be synced.
type directory struct {
	vfs.File
	m    *FS
	name string
}

// Sync implements vfs.File.
func (d *directory) Sync() error {
	return d.m.sync(d.File.Sync, func(g *generation) error { return syncPath(g.root, d.name) })
}
