package node

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/node/writeprobe"
)

// Opening a disk cannot be given up halfway, and a disk has no probe until it is open. So a write
// that can be given up goes first.

var errNoResponse = errors.New("the disk does not respond; it is opened as soon as it completes writes again")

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
func (n *Node) checkResponds(p *diskPath) error {
	if n.opts.Credentials == nil { // the disks are simulated
		return nil
	}
	if p.touched != nil {
		select {
		case <-p.touched:
		default:
			return errNoResponse
		}
	}
	p.touched = touch(p.Path)
	if !responds(p.touched) {
		return errNoResponse
	}
	return nil
}
