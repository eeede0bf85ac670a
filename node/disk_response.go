package node

import (
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/writeprobe"
)

// Opening a disk cannot be given up halfway, and a disk has no probe until it is open. So a write
// that can be given up goes first.

var errNoResponse = errors.New("the disk does not respond; it is opened as soon as it responds again")

// touch updates and syncs the times of a directory. The channel is closed when that has returned.
// Errors are left for the opening to find.
func touch(dir string) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = unix.Utimes(dir, nil)
		if f, err := os.Open(dir); err == nil {
			_ = errors.Join(f.Sync(), f.Close())
		}
	}()
	return done
}

func responds(touched <-chan struct{}) bool {
	select {
	case <-touched:
		return true
	case <-time.After(writeprobe.StalledAfter):
		return false
	}
}

// checkResponds fails for a disk that completes no writes, and at once while an earlier one hangs.
func (s *diskSet) checkResponds(p *diskPath) error {
	if s.opts.Credentials == nil { // the disks are simulated
		return nil
	}
	if p.touched != nil && !isClosed(p.touched) {
		return errNoResponse
	}
	p.touched = touch(p.Path)
	if !responds(p.touched) {
		return errNoResponse
	}
	return nil
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// readTimeout is how long a read of a disk that is not open may take.
const readTimeout = 15 * time.Second

// overdueReads has, by path, the [overdueRead] that was given up last and has not returned.
var overdueReads sync.Map

type overdueRead struct {
	done       chan struct{}
	filesystem uint64 // that was mounted at the path
}

// filesystemAt returns the device number of the filesystem at a path, or 0. It does not ask a server.
func filesystemAt(path string) uint64 {
	var st unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, 0, &st) != nil {
		return 0
	}
	return unix.Mkdev(st.Dev_major, st.Dev_minor)
}

// readHangs reports whether a read of the filesystem at a path is overdue. One of a disk that was
// unmounted lazily says nothing about its replacement.
func readHangs(path string) bool {
	read, overdue := overdueReads.Load(path)
	if !overdue {
		return false
	}
	filesystem := read.(overdueRead).filesystem
	return filesystem == 0 || filesystem == filesystemAt(path) // without a number, the path itself may hang
}

// readDisk runs a read of the disk at a path, and gives up if it hangs. Until that read returns,
// others fail at once: a disk delays the start once, and holds one thread.
func readDisk[T any](path string, read func() (T, error)) (T, error) {
	return readDiskOrUndo(path, read, func(T) {})
}

// readDiskOrUndo is readDisk, and passes a result that comes too late to undo.
func readDiskOrUndo[T any](path string, read func() (T, error), undo func(T)) (T, error) {
	var result, none T
	if readHangs(path) {
		return none, errNoResponse
	}
	var err error
	var filesystem atomic.Uint64
	done := make(chan struct{})
	go func() {
		defer close(done)
		filesystem.Store(filesystemAt(path))
		result, err = read()
	}()
	select {
	case <-done:
		return result, err
	case <-time.After(readTimeout):
	}
	overdue := overdueRead{done, filesystem.Load()}
	overdueReads.Store(path, overdue)
	go func() {
		<-done
		undo(result)
		overdueReads.CompareAndDelete(path, overdue)
	}()
	return none, errNoResponse
}

// identifyAt is [disk.Identify] with a time limit.
func identifyAt(path string) (disk.Identity, error) {
	return readDisk(path, disk.OSVolume(path).Identify)
}

// identifyVolume is identifyAt for disks that may be simulated.
func (s *diskSet) identifyVolume(path string) (disk.Identity, error) {
	if s.opts.Credentials == nil {
		return s.opts.Volume(path).Identify()
	}
	return readDisk(path, s.opts.Volume(path).Identify)
}
