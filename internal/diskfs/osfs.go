package diskfs

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// osFS is a directory of the operating system.
//
// Its files use the page cache, except in [ReadBulk] and [WriteBulk]. A page that the
// cache never had before costs five times as much as one that it reuses (each is a
// fault on the host). So the writer drops what lies 64 MiB behind it: the pages go
// round, and what was just written can still be read from memory.
type osFS struct {
	dir string
	pin *pin
}

// OS returns the directory dir, which must exist when it is used.
func OS(dir string) FS { return osFS{dir, &pin{}} }

// Full reports whether err says that the filesystem has no room.
func Full(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }

func (fs osFS) path(name string) string { return filepath.Join(fs.dir, name) }

func (fs osFS) Create(name string) (File, error) {
	return fs.open(name, os.O_RDWR|os.O_CREATE|os.O_EXCL)
}

func (fs osFS) Open(name string) (File, error) { return fs.open(name, os.O_RDWR) }

func (fs osFS) open(name string, flag int) (File, error) {
	file, inode, err := fs.openInode(name, flag)
	if err != nil {
		return nil, err
	}
	f := &osFile{fs: fs, name: name, inode: inode}
	f.changes = 1 // another process may have left unsynced writes
	descriptors.add(f, file)
	f.release()
	return f, nil
}

func (fs osFS) openInode(name string, flag int) (file *os.File, inode uint64, err error) {
	if err := fs.pin.check(); err != nil {
		return nil, 0, err
	}
	if file, err = openFile(fs.path(name), flag); err != nil {
		return nil, 0, cmp.Or(fs.pin.check(), err) // it may have been unmounted just now
	}
	var st unix.Stat_t
	if err := unix.Fstat(int(file.Fd()), &st); err != nil {
		return nil, 0, errors.Join(err, file.Close())
	}
	return file, st.Ino, nil
}

func (fs osFS) Remove(name string) error {
	if err := fs.pin.check(); err != nil {
		return err
	}
	return os.Remove(fs.path(name))
}

func (fs osFS) Rename(from, to string) error {
	if err := fs.pin.check(); err != nil {
		return err
	}
	return os.Rename(fs.path(from), fs.path(to))
}

func (fs osFS) List() ([]string, error) {
	entries, err := os.ReadDir(fs.dir)
	names := make([]string, 0, len(entries))
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

func (fs osFS) SyncDir() error {
	if err := fs.pin.check(); err != nil {
		return err
	}
	d, err := openFile(fs.dir, os.O_RDONLY)
	if err != nil {
		return err
	}
	defer d.Close()
	return d.Sync()
}

func (fs osFS) Lock(name string) (io.Closer, error) {
	f, err := openFile(fs.path(name), os.O_RDWR|os.O_CREATE)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		f.Close()
		if err != unix.EWOULDBLOCK {
			return nil, fmt.Errorf("lock %s: %w", f.Name(), err)
		}
		return nil, fmt.Errorf("%s is held by another process: %w", f.Name(), err)
	}
	return fs.pin.hold(f)
}

func (fs osFS) Space() (total, free int64, err error) {
	var st unix.Statfs_t
	if err := unix.Statfs(fs.dir, &st); err != nil {
		return 0, 0, err
	}
	total, free = Size(&st)
	return total, free, nil
}

// osFile is a file of an osFS. Its descriptor is cached, and opened again by name when needed.
type osFile struct {
	fs    osFS
	name  string
	inode uint64
	descriptor
}

// maxVec is the kernel's bound on buffers of one call.
const maxVec = 1024

func (f *osFile) WriteVec(bufs [][]byte, off int64) error {
	file, err := f.acquire()
	if err != nil {
		return err
	}
	defer f.changed(true)
	for len(bufs) > 0 {
		n := min(len(bufs), maxVec)
		if err := writeOnce(file, bufs[:n], &off); err != nil {
			return err
		}
		bufs = bufs[n:]
	}
	return nil
}

// writeOnce writes at most maxVec buffers and advances off. After a short write
// it goes on buffer by buffer.
func writeOnce(f *os.File, bufs [][]byte, off *int64) error {
	var done int
	var err error
	for {
		done, err = unix.Pwritev(int(f.Fd()), bufs, *off)
		if err != unix.EINTR {
			break
		}
	}
	if err != nil {
		return err
	}
	*off += int64(done)
	for _, b := range bufs {
		skip := min(done, len(b))
		done -= skip
		if skip == len(b) {
			continue
		}
		n, err := f.WriteAt(b[skip:], *off)
		*off += int64(n)
		if err != nil {
			return err
		}
	}
	return nil
}

// change runs a change that writes no data.
func (f *osFile) change(op func(fd int) error) error {
	file, err := f.acquire()
	if err != nil {
		return err
	}
	defer f.changed(false)
	for {
		if err := op(int(file.Fd())); err != unix.EINTR {
			return err
		}
	}
}

func (f *osFile) Truncate(size int64) error {
	return f.change(func(fd int) error { return unix.Ftruncate(fd, size) })
}

func (f *osFile) Allocate(off, n int64) error {
	return f.change(func(fd int) error { return unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE, off, n) })
}

func (f *osFile) Punch(off, n int64) error {
	return f.change(func(fd int) error {
		return unix.Fallocate(fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, off, n)
	})
}

// ReadAt takes a second look after an error. The page cache reads in pieces of up to
// 2 MiB if it may read ahead, and one bad sector keeps back a whole piece, with what
// others stored there. So it may not any more in this file.
func (f *osFile) ReadAt(b []byte, off int64) (int, error) {
	file, cached, err := f.acquireToRead()
	if err != nil {
		return 0, err
	}
	defer f.releaseRead(file, cached)
	n, err := file.ReadAt(b, off)
	if err == nil || err == io.EOF {
		return n, err
	}
	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_RANDOM)
	f.DropCache(off, int64(len(b)))
	return file.ReadAt(b, off)
}

// maxFolio is the largest piece that the page cache works in, and its alignment. It
// drops only whole ones.
const maxFolio = 2 << 20

func (f *osFile) DropCache(off, n int64) {
	start, end := off&^(maxFolio-1), (off+n+maxFolio-1)&^(maxFolio-1)
	file, cached, err := f.acquireToRead()
	if err != nil {
		return // the read that follows reports it
	}
	defer f.releaseRead(file, cached)
	_ = unix.Fadvise(int(file.Fd()), start, end-start, unix.FADV_DONTNEED)
}

func (f *osFile) Stat() (size, allocated int64, err error) {
	file, cached, err := f.acquireToRead()
	if err != nil {
		return 0, 0, err
	}
	defer f.releaseRead(file, cached)
	var st unix.Stat_t
	if err := unix.Fstat(int(file.Fd()), &st); err != nil {
		return 0, 0, err
	}
	return st.Size, st.Blocks * 512, nil
}
