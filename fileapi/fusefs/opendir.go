package fusefs

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// The kernel keeps the flocks of a directory to itself, and separately for each node. So only one
// node of a directory may be open at a time. An open directory gets an alias only if the kernel could
// not move it, and an open of that alias fails with ESTALE, on which the kernel walks the path again.

// countedDir is the file handle of a directory whose opens are counted. Older releases use 0 for all.
const countedDir = 1

// OpenDir allows to read a directory; the kernel has checked whether the caller may.
func (b *bridge) OpenDir(_ <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	if b.dirs == nil {
		return fuse.OK
	}
	counted, other := b.dirs.opened(in.NodeId)
	if other != nil {
		b.dirs.bringBack(other)
		counted, other = b.dirs.opened(in.NodeId) // RELEASEDIR comes after close(2) has returned
	}
	if other != nil {
		return fuse.Status(syscall.ESTALE)
	}
	if counted {
		out.Fh = countedDir
	}
	return fuse.OK
}

// ReleaseDir ends an open directory.
func (b *bridge) ReleaseDir(in *fuse.ReleaseIn) {
	if b.dirs != nil && in.Fh == countedDir {
		b.dirs.released(in.NodeId)
	}
}

// opened counts an open of a node. If another node of the directory is open, it returns that instead.
// The opens of a foreign node are unknown, so it counts as open if it has a lock.
func (f *follower) opened(node uint64) (counted bool, other *directory) {
	f.mu.Lock()
	defer f.mu.Unlock()
	d := f.byNode[node]
	if d == nil || d.Removed {
		return false, nil
	}
	for _, x := range f.byIno[d.ino] {
		if x != d && (x.Opens > 0 || x.Foreign && d.Opens == 0 && flocked(f.device(), d.ino)) {
			return false, x
		}
	}
	d.Opens++
	f.open[d] = struct{}{}
	f.recordLocked(d)
	return true, nil
}

// flocked reports whether the kernel lists a flock on an inode.
func flocked(dev uint64, n machine.Ino) bool {
	table, _ := os.ReadFile("/proc/locks")
	id := fmt.Sprintf(" %02x:%02x:%d ", unix.Major(dev), unix.Minor(dev), uint64(n))
	for line := range strings.Lines(string(table)) {
		if strings.Contains(line, "FLOCK") && strings.Contains(line, id) {
			return true
		}
	}
	return false
}

func (t *directories) released(node uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	d := t.byNode[node]
	if d == nil || d.Opens == 0 { // it was resent after a crash
		return
	}
	d.Opens--
	if d.Opens == 0 {
		delete(t.open, d)
	}
	t.recordLocked(d)
}

// bringBack has the kernel move a node to the directory's path, and waits for the attempt.
func (f *follower) bringBack(d *directory) {
	f.mu.Lock()
	if d.move == nil && f.life != nil {
		f.moveLocked(d)
	}
	m := d.move
	f.mu.Unlock()
	if m == nil {
		return
	}
	select {
	case <-m.done:
	case <-time.After(2 * moveTime):
	}
}
