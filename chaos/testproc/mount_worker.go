package testproc

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// worker is the process that serves a mount. It is the child of its supervisor, so we cannot wait for it.
type worker struct {
	pid int
	fd  *os.File // a pidfd
}

func findWorker(pid int) (*worker, error) {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return nil, fmt.Errorf("find process %d: %w", pid, err)
	}
	return &worker{pid, os.NewFile(uintptr(fd), "pidfd")}, nil
}

func (w *worker) signal(s syscall.Signal) error {
	return unix.PidfdSendSignal(int(w.fd.Fd()), s, nil, 0)
}

// ends reports whether the process has ended, or does so within a time.
func (w *worker) ends(within time.Duration) bool {
	for {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(w.fd.Fd()), Events: unix.POLLIN}}, int(within.Milliseconds()))
		if !errors.Is(err, unix.EINTR) {
			return n > 0
		}
	}
}

// pause returns when all threads have stopped.
func (w *worker) pause() error {
	if err := w.signal(syscall.SIGSTOP); err != nil {
		return err
	}
	for !w.stopped() {
		if w.ends(time.Millisecond) {
			return errors.New("it is not running")
		}
	}
	return nil
}

func (w *worker) stopped() bool {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", w.pid))
	for _, name := range threads {
		if status, err := os.ReadFile(name); err == nil && !bytes.Contains(status, []byte("State:\tT")) {
			return false
		}
	}
	return true
}
