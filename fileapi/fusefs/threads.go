package fusefs

import (
	"bytes"
	"fmt"
	"os"
	"path"
	"runtime"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// The kernel does not report when a thread has acted on a reply, or how far a notice has got. The
// scheduler's state of the thread tells both.

const (
	stateRunnable = 'R'
	stateBlocked  = 'D' // as while waiting for the lock of a page

	pollStep = 100 * time.Microsecond
	// enoughCPU is far more than the kernel needs from looking for a page to copying it, even if a virtual
	// machine has to fault the page in.
	enoughCPU = 2 * time.Millisecond
	// maxPageWait bounds the wait for a thread that sleeps on a page, which may be another file's.
	maxPageWait = 250 * time.Millisecond
	// maxRunnableWait bounds the wait for a thread that gets no CPU, and unmeasuredWait for one whose
	// CPU time the kernel does not report.
	maxRunnableWait = 2 * time.Second
	unmeasuredWait  = 10 * time.Millisecond
)

// threadState returns 0 for a thread that is gone or hidden.
func threadState(thread uint32) byte {
	state := bytes.TrimSpace(ofThread(thread, "State:"))
	if len(state) == 0 {
		return 0
	}
	return state[0]
}

// cpuTime returns 0 if the kernel does not report it.
func cpuTime(thread uint32) time.Duration {
	b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/schedstat", thread))
	field, _, _ := bytes.Cut(b, []byte(" "))
	ns, _ := strconv.ParseInt(string(field), 10, 64)
	return time.Duration(ns)
}

// letRun returns when each of the threads has been asleep or has run. None of them is then still at the
// instruction at which it was preempted or woken.
func letRun(threads ...uint32) {
	began := time.Now()
	runnable := make(map[uint32]time.Duration)
	for _, t := range threads {
		if threadState(t) == stateRunnable {
			runnable[t] = cpuTime(t)
		}
	}
	for t, used := range runnable {
		for threadState(t) == stateRunnable && !hasRun(t, used, began) {
			time.Sleep(pollStep)
		}
	}
}

// hasRun reports whether the wait for a runnable thread is over. It began when the thread had used some CPU time.
func hasRun(thread uint32, used time.Duration, began time.Time) bool {
	limit := maxRunnableWait
	if used == 0 {
		limit = unmeasuredWait
	}
	return thread == uint32(unix.Gettid()) || cpuTime(thread) >= used+enoughCPU || time.Since(began) >= limit
}

// pageWaits are parts of the names of the kernel functions that sleep on a page. The kernel reports the
// innermost function that its compiler did not inline, so the callers are listed too.
var pageWaits = []string{
	"folio_wait", "__folio_lock", "filemap_get_folio", "filemap_get_pages", "filemap_update_page",
	"wait_on_page", "__lock_page", "pagecache_get_page", "find_lock_entry", // before folios
	"truncate_inode_pages", "invalidate_inode_pages2",
}

// waitsForPage reports whether a blocked thread sleeps on the lock of a page. The kernel does not tell that
// of a thread that is still on a run queue, or of another user's.
func waitsForPage(thread uint32) (page, known bool) {
	function, _ := os.ReadFile(fmt.Sprintf("/proc/%d/wchan", thread))
	page = slices.ContainsFunc(pageWaits, func(part string) bool { return bytes.Contains(function, []byte(part)) })
	return page, len(function) > len("0")
}

// letRead returns when a thread has left the read(2) that it may be in, or waits for a reply. It gets on
// from page to page, so no single observation of it proves that. left tells it from the thread's requests.
func letRead(thread uint32, left func() bool) {
	if left() {
		return
	}
	began := time.Now()
	used := cpuTime(thread)
	for ; !left(); time.Sleep(pollStep) {
		switch threadState(thread) {
		case stateRunnable:
			if hasRun(thread, used, began) {
				return
			}
		case stateBlocked:
			page, known := waitsForPage(thread)
			if known && !page || time.Since(began) > maxPageWait {
				return
			}
			used = cpuTime(thread)
		default:
			return
		}
	}
}

// kernelCall is a system call that takes effect first and may then wait for the lock of a page. A request
// that holds this lock can wait for the effect, though not for the return.
type kernelCall struct {
	thread  atomic.Uint32
	listed  atomic.Uint32 // its number in /proc, which may be that of another PID namespace
	entered atomic.Bool   // it waits for no reply from now on
	blocked atomic.Bool
	done    chan struct{}
}

func newKernelCall() *kernelCall { return &kernelCall{done: make(chan struct{})} }

// run makes the call on a thread of its own, with signals blocked. After any signal, such as the one with
// which Go preempts, a thread that only waits for a reply has [stateBlocked] too.
func (k *kernelCall) run(call func()) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer close(k.done)
	var signals, before unix.Sigset_t
	for i := range signals.Val {
		signals.Val[i] = ^signals.Val[i]
	}
	_ = unix.PthreadSigmask(unix.SIG_BLOCK, &signals, &before) // it fails only for wrong arguments
	defer func() { _ = unix.PthreadSigmask(unix.SIG_SETMASK, &before, nil) }()
	k.thread.Store(uint32(unix.Gettid()))
	k.listed.Store(listedThread())
	call()
}

// listedThread returns the number of the calling thread in /proc, or 0 if it has none.
func listedThread() uint32 {
	link, _ := os.Readlink("/proc/thread-self")
	thread, _ := strconv.ParseUint(path.Base(link), 10, 32)
	return uint32(thread)
}

// mayBeBlocked is also true for a thread that cannot be observed.
func (k *kernelCall) mayBeBlocked() bool {
	state := threadState(k.listed.Load())
	return state == stateBlocked || state == 0
}

// send is run for a notice.
func (k *kernelCall) send(notice func()) {
	k.run(func() {
		k.entered.Store(true)
		notice()
	})
}

func (k *kernelCall) returned() bool {
	select {
	case <-k.done:
		return true
	default:
		return false
	}
}

// effective reports whether the call was seen to return or to block.
func (k *kernelCall) effective() bool { return k.returned() || k.blocked.Load() }

// awaitEffect waits until a call that needs no further reply returns or blocks.
func (k *kernelCall) awaitEffect() {
	unblocked := time.Now()
	for wait := pollStep; !k.effective(); wait = min(2*wait, drainStep) {
		select {
		case <-k.done:
			return
		case <-time.After(wait):
		}
		if !k.entered.Load() || !k.mayBeBlocked() {
			unblocked = time.Now()
			continue
		}
		// Before its effect the call can block briefly, as on a page fault.
		page, _ := waitsForPage(k.listed.Load())
		if page || time.Since(unblocked) > maxPageWait {
			k.blocked.Store(true)
		}
	}
}
