package fusefs

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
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
	// enoughCPU is far more than the kernel needs from finding a page to copying it.
	enoughCPU = 100 * time.Microsecond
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
		limit := maxRunnableWait
		if used == 0 {
			limit = unmeasuredWait
		}
		for threadState(t) == stateRunnable && cpuTime(t) < used+enoughCPU && time.Since(began) < limit {
			time.Sleep(pollStep)
		}
	}
}

// kernelCall is a system call that takes effect first and may then wait for the lock of a page. A request
// that holds this lock can wait for the effect, though not for the return.
type kernelCall struct {
	thread  atomic.Uint32
	entered atomic.Bool // only a page can block it from now on
	blocked atomic.Bool
	done    chan struct{}
}

func newKernelCall() *kernelCall { return &kernelCall{done: make(chan struct{})} }

// run makes the call on a thread of its own.
func (k *kernelCall) run(call func()) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer close(k.done)
	k.thread.Store(uint32(unix.Gettid()))
	call()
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

// awaitEffect waits until a call returns or blocks. The result is false if a pause intervened.
func (c *connection) awaitEffect(k *kernelCall) bool {
	for wait := pollStep; !k.effective(); wait = min(2*wait, drainStep) {
		select {
		case <-k.done:
			return true
		case <-time.After(wait):
		}
		if c.isPaused() {
			return false
		}
		if k.entered.Load() && threadState(k.thread.Load()) == stateBlocked {
			k.blocked.Store(true)
		}
	}
	return true
}
