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
// node of a directory may be open at a time. An open of an alias therefore waits until the open node has
// been moved, and then fails with ESTALE, on which the kernel walks the path again.
//
// The kernel does that once in a call, and a move that fails in the lookup would use it up. So a lookup for
// an open gets the alias straight away. Unlike a lookup, the open holds no lock that the move needs.

// bringBackTime is how long an open waits for the move.
const bringBackTime = 30 * time.Second

// countedDir is the file handle of a directory whose opens are counted. The others have 0.
const countedDir = 1

// OpenDir allows to read a directory; the kernel has checked whether the caller may.
func (b *bridge) OpenDir(cancel <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	if b.dirs == nil {
		return fuse.OK
	}
	counted, other := b.dirs.opened(in.NodeId)
	if other != nil {
		defer b.dirs.renames.close()()
		deadline := time.Now().Add(bringBackTime)
		for _, d := range append([]*directory{other}, b.dirs.openBelow(in.NodeId)...) {
			for !b.dirs.bringBack(d) && time.Now().Before(deadline) {
				if interrupt(cancel).Err() != nil && dying(in.Pid) {
					return fuse.EINTR
				}
				time.Sleep(10 * time.Millisecond)
			}
		}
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

// openBelow returns the open directories whose ".." is a node.
func (t *directories) openBelow(node uint64) (below []*directory) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for d := range t.open {
		if d.Parent == node {
			below = append(below, d)
		}
	}
	return below
}

// bringBack has the kernel move a node to the directory's path, and waits for the attempt. It returns
// false if another attempt may help.
func (f *follower) bringBack(d *directory) bool {
	f.mu.Lock()
	if f.life == nil || d.Removed || f.byNode[d.Node] != d {
		f.mu.Unlock()
		return true
	}
	if d.move == nil {
		f.moveLocked(d)
	}
	m := d.move
	f.mu.Unlock()
	select {
	case <-m.done:
	case <-time.After(2 * moveTime):
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return m.arrived || m.unreachable
}
