package workload

import (
	"context"
	"os"
	"runtime"
	"syscall"
)

// thread runs functions with a table of file descriptors of its own, so that no child of
// this process inherits what they open. The child would close it in exec, closing a file of
// a mount flushes, and a flush waits for the quorum that this child may be to bring back.
type thread struct {
	calls chan func()
	ctx   context.Context // its lifetime
}

// startThread must not be called while a command runs: the table begins as a copy, as the
// runtime needs its poller, and keeps the command's pipes open until ctx ends.
func startThread(ctx context.Context) (thread, error) {
	t := thread{make(chan func()), ctx}
	go func() {
		runtime.LockOSThread() // for good: the thread ends with the goroutine
		for {
			select {
			case f := <-t.calls:
				f()
			case <-ctx.Done():
				return
			}
		}
	}()
	return t, t.do(func() error { return os.NewSyscallError("unshare", syscall.Unshare(syscall.CLONE_FILES)) })
}

// do runs f, which must close what it opens and share it with no other goroutine.
func (t thread) do(f func() error) error {
	done := make(chan error)
	select {
	case t.calls <- func() { done <- f() }:
		return <-done
	case <-t.ctx.Done():
		return t.ctx.Err()
	}
}
