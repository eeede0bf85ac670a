package fusefs

import (
	"bytes"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// maxListings bounds each of the two generations of [removers].
const maxListings = 8192

// removers remembers which process has listed which directory. A recursive removal begins by
// listing its directory, so a restore can tell it from what the same process deleted before.
// The zero value is ready to use.
type removers struct {
	mu            sync.Mutex
	step          uint64
	recent, older map[lister]*listing
}

type lister struct {
	process uint32
	dir     machine.Ino
}

type listing struct {
	step    uint64
	creates bool // a file, since the directory was last listed
}

// list records that a process begins to list a directory.
func (r *removers) list(process uint32, dir machine.Ino) {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.listingLocked(lister{process, dir})
	l.step = r.nextLocked()
	l.creates = false
}

// create records that a process creates a file in a directory.
func (r *removers) create(process uint32, dir machine.Ino) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.listingLocked(lister{process, dir}).creates = true
}

// remove records that a process removes a name from a directory.
func (r *removers) remove(process uint32, dir machine.Ino) machine.Remover {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.listingLocked(lister{process, dir})
	if process == 0 {
		return machine.Remover{Process: machine.HiddenProcess, Step: r.nextLocked(), Listed: l.step}
	}
	return machine.Remover{Process: process, Step: r.nextLocked(), Listed: l.step, Creates: l.creates}
}

// nextLocked follows the clock, so that the steps go on growing in a process that takes over the mount.
func (r *removers) nextLocked() uint64 {
	r.step = max(r.step+1, uint64(time.Now().UnixMicro()))
	return r.step
}

func (r *removers) listingLocked(key lister) *listing {
	l := r.recent[key]
	if l != nil {
		return l
	}
	l = r.older[key]
	if l == nil {
		l = &listing{}
	}
	if r.recent == nil || len(r.recent) == maxListings {
		r.older = r.recent
		r.recent = map[lister]*listing{}
	}
	r.recent[key] = l
	return l
}

// threadGroup returns the process of a thread, or 0 if the thread is in another PID namespace.
func threadGroup(thread uint32) uint32 {
	if thread == 0 {
		return 0
	}
	// Signal 0 sends nothing. It finds a main thread, the usual caller, much faster than /proc does.
	err := unix.Tgkill(int(thread), int(thread), 0)
	if err == nil || err == unix.EPERM {
		return thread
	}
	process, _ := strconv.ParseUint(string(bytes.TrimSpace(ofThread(thread, "Tgid:"))), 10, 32) // 0 if it has gone
	return uint32(process)
}
