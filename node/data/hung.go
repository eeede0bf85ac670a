package data

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/store"
)

// A system call on a hung disk cannot be canceled, and a caller on the same node runs the handler
// in its own goroutine. So the server rejects calls for a hung disk, as a node that is down would.
// Reads are still tried: they work on a frozen filesystem, and the disk may have the only copy.

// ReasonHung marks the error of a node whose disk completes no writes.
const ReasonHung = "disk-hung"

// hungTimeout is how long a call waits for a disk that is known to hang.
const hungTimeout = 2 * time.Second

// hangState is what the server knows about whether a disk hangs.
type hangState struct {
	test    atomic.Pointer[func() bool] // nil until the disk is watched
	overdue atomic.Int32                // reads that were abandoned and have not returned
}

// Watch sets the test of whether an open disk hangs. hung must not wait for the disk.
func (s *Server) Watch(d *disk.Disk, hung func() bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, m := range s.disks {
		if m.Disk == d {
			m.hang.test.Store(&hung)
		}
	}
}

// Hung reports whether the open disk at a path hangs.
func (s *Server) Hung(path string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, m := range s.disks {
		if m.path == path {
			return m.hung()
		}
	}
	return false
}

// Sound reports whether the disk at a path is open and has not failed. It may be suspended.
func (s *Server) Sound(path string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, m := range s.disks {
		if m.path == path {
			return m.Failed() == nil || m.Suspended()
		}
	}
	return false
}

func (m *member) hung() bool {
	test := m.hang.test.Load()
	return test != nil && (*test)()
}

func (m *member) hungError() error {
	return &store.Error{
		Op: "use disk", Kind: store.KindUnavailable, Reason: ReasonHung, Resource: "disk " + m.path,
		Err: errors.New("it completes no writes"), Hint: "see `cairn status`",
	}
}

// change runs a call that changes the disk, unless the disk hangs. If it begins to hang during
// the call, the outcome is unknown, as after a timeout.
func (m *member) change(call func() error) error {
	if m.hung() {
		return m.hungError()
	}
	_, _, err := abandonIfHung(m, func() (any, error) { return nil, call() })
	return err
}

// query runs a call that only reads. While a hung disk holds one up, no further one is started.
func query[R any](m *member, call func() (R, error)) (R, error) {
	if !m.hung() {
		return call()
	}
	if m.hang.overdue.Load() > 0 {
		var none R
		return none, m.hungError()
	}
	reply, late, err := abandonIfHung(m, call)
	if late != nil {
		m.hang.overdue.Add(1)
		go func() {
			defer m.hang.overdue.Add(-1)
			r := <-late
			if bulk, ok := any(r.reply).(interface{ Release() }); ok {
				bulk.Release()
			}
		}()
	}
	return reply, err
}

type callResult[R any] struct {
	reply R
	err   error
}

// abandonIfHung waits for a call until it has taken hungTimeout and the disk is known to hang. Its
// result then arrives on late. The call must not use the request's memory. Closing the disk waits
// for it.
func abandonIfHung[R any](m *member, call func() (R, error)) (reply R, late <-chan callResult[R], err error) {
	done := make(chan callResult[R], 1)
	go func() {
		reply, err := call()
		done <- callResult[R]{reply, err}
	}()
	for {
		select {
		case r := <-done:
			return r.reply, nil, r.err
		case <-time.After(hungTimeout):
		}
		if m.hung() {
			return reply, done, m.hungError()
		}
	}
}
