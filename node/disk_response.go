package node

import (
	"errors"
	"os"
	"sync"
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

// overdueReads has, by path, the channel that is closed when a read that was given up returns.
var overdueReads sync.Map

// readDisk runs a read of the disk at a path, and gives up if it hangs. Until that read returns,
// others fail at once: a disk delays the start once, and holds one thread.
func readDisk[T any](path string, read func() (T, error)) (T, error) {
	return readDiskOrUndo(path, read, func(T) {})
}

// readDiskOrUndo is readDisk, and passes a result that comes too late to undo.
func readDiskOrUndo[T any](path string, read func() (T, error), undo func(T)) (T, error) {
	var result, none T
	if _, hangs := overdueReads.Load(path); hangs {
		return none, errNoResponse
	}
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		result, err = read()
	}()
	select {
	case <-done:
		return result, err
	case <-time.After(readTimeout):
	}
	overdueReads.Store(path, done)
	go func() {
		<-done
		undo(result)
		overdueReads.CompareAndDelete(path, done)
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
