package disk

import (
	"fmt"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/diskfs"
)

// placedFS is the file system of an open disk's index. Pebble finds its files by path, and a disk that
// hung when it was unmounted may still be open when its replacement has that path. So every use of
// a path fails once the disk is displaced.
type placedFS struct {
	vfs.FS
	disk diskfs.FS
}

func (fs placedFS) check(name string) error {
	if diskfs.Displaced(fs.disk) {
		return fmt.Errorf("%s: %w", name, diskfs.ErrDisplaced)
	}
	return nil
}

func (fs placedFS) change(name string, op func() error) error {
	err := fs.check(name)
	if err != nil {
		return err
	}
	return op()
}

// open checks again afterwards, because opening may take several system calls, of which the first hung.
func (fs placedFS) open(name string, op func() (vfs.File, error)) (vfs.File, error) {
	err := fs.check(name)
	if err != nil {
		return nil, err
	}
	f, err := op()
	if err != nil {
		return nil, err
	}
	err = fs.check(name)
	if err != nil {
		_ = f.Close() // nothing was written
		return nil, err
	}
	return f, nil
}

// Create implements vfs.FS.
func (fs placedFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.open(name, func() (vfs.File, error) { return fs.FS.Create(name, c) })
}

// ReuseForWrite implements vfs.FS.
func (fs placedFS) ReuseForWrite(old, name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.open(name, func() (vfs.File, error) { return fs.FS.ReuseForWrite(old, name, c) })
}

// Open implements vfs.FS.
func (fs placedFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	return fs.open(name, func() (vfs.File, error) { return fs.FS.Open(name, opts...) })
}

// Remove implements vfs.FS.
func (fs placedFS) Remove(name string) error {
	return fs.change(name, func() error { return fs.FS.Remove(name) })
}

// Rename implements vfs.FS.
func (fs placedFS) Rename(old, name string) error {
	return fs.change(name, func() error { return fs.FS.Rename(old, name) })
}

// Unwrap implements vfs.FS.
func (fs placedFS) Unwrap() vfs.FS { return fs.FS }

// Lock implements vfs.FS, and takes no lock: that of the disk covers its index. Pebble's goes by path
// within a process, so a disk that hangs would keep it from its replacement.
func (placedFS) Lock(string) (io.Closer, error) { return io.NopCloser(nil), nil }

// indexFiles returns the file system of the volume's index.
func (v Volume) indexFiles() vfs.FS { return placedFS{v.index, v.fs} }
