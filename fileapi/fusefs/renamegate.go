package fusefs

import (
	"sync"
	"sync/atomic"
	"time"
)

// renameGate makes a gap between the renames on a mount, in which the kernel can move a directory. While it
// is closed, a thread that has finished a rename waits in its next request. That normally comes before the
// kernel's locks for another rename. The zero value is open.
type renameGate struct {
	closers atomic.Int32

	mu      sync.Mutex
	threads map[uint32]bool // that are to wait
	last    time.Time       // when a rename ended
}

// close closes the gate until open is called. Several may close it.
func (g *renameGate) close() (open func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closers.Add(1) == 1 {
		g.threads = make(map[uint32]bool)
	}
	return func() { g.closers.Add(-1) }
}

// renamed notes that a thread is about to finish a rename. Thread 0 is never held: it stands for the kernel's
// own requests and for every process outside the mount's PID namespace.
func (g *renameGate) renamed(thread uint32) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if thread != 0 && g.closers.Load() > 0 {
		g.threads[thread] = true
		g.last = time.Now()
	}
}

// pass delays a thread's request. It gives up when no rename has ended for a while, since the thread may hold
// the locks after all.
func (g *renameGate) pass(thread uint32) {
	for g.closers.Load() > 0 && g.holds(thread) {
		time.Sleep(5 * time.Millisecond)
	}
}

func (g *renameGate) holds(thread uint32) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.last) > moveTime {
		clear(g.threads)
	}
	return g.threads[thread]
}
