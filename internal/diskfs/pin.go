package diskfs

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// pin ties a directory to the lock file that was taken in it. When the filesystem is unmounted
// or the directory is replaced, the path leads elsewhere, and nothing may be written there. The
// lock file is open, so its inode number cannot be reused.
type pin struct{ lock atomic.Pointer[heldLock] }

type heldLock struct {
	file *os.File
	info os.FileInfo
	pin  *pin
}

// Close releases the lock.
func (l *heldLock) Close() error {
	l.pin.lock.Store(nil)
	return l.file.Close()
}

func (p *pin) hold(f *os.File) (io.Closer, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	l := &heldLock{file: f, info: info, pin: p}
	p.lock.Store(l)
	return l, nil
}

// check fails if the path no longer leads to the locked directory. An I/O error is left to the
// operation that follows.
func (p *pin) check() error {
	l := p.lock.Load()
	if l == nil {
		return nil
	}
	now, err := os.Stat(l.file.Name())
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, unix.ENOTDIR) || err == nil && !os.SameFile(now, l.info) {
		return fmt.Errorf("%s is gone: %w", l.file.Name(), ErrDisplaced)
	}
	return nil
}

// Displaced reports whether fs is locked and its path no longer leads to the directory that
// was locked. Such an FS opens, creates, renames and removes nothing.
func Displaced(fs FS) bool {
	dir, ok := fs.(osFS)
	return ok && dir.pin.check() != nil
}

// Size returns the bytes of a filesystem, and those that an unprivileged process may still
// use. Block counts are in units of f_frsize; f_bsize is only the preferred size of a transfer.
func Size(st *unix.Statfs_t) (total, free int64) {
	unit := int64(st.Frsize)
	if unit == 0 {
		unit = int64(st.Bsize)
	}
	return int64(st.Blocks) * unit, int64(st.Bavail) * unit
}
