package contention

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// lockKind is one of the three kinds of advisory lock.
type lockKind int

const (
	flockLock lockKind = iota
	posixLock
	ofdLock
)

// lockMode is the type of a record lock. The same values stand for the modes of flock.
type lockMode int16

const (
	shared    lockMode = unix.F_RDLCK
	exclusive lockMode = unix.F_WRLCK
	unlocked  lockMode = unix.F_UNLCK
)

// weight is what a holder adds to workState.holders.
func (m lockMode) weight() int64 {
	if m == exclusive {
		return 1 << 32
	}
	return 1
}

// set locks or unlocks a whole file.
func (k lockKind) set(f *os.File, mode lockMode, wait bool) error {
	for {
		err := k.call(f, mode, wait)
		if !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

func (k lockKind) call(f *os.File, mode lockMode, wait bool) error {
	if k == flockLock {
		how := map[lockMode]int{shared: unix.LOCK_SH, exclusive: unix.LOCK_EX, unlocked: unix.LOCK_UN}[mode]
		if !wait {
			how |= unix.LOCK_NB
		}
		return os.NewSyscallError("flock", unix.Flock(int(f.Fd()), how))
	}
	commands := map[bool]int{false: unix.F_SETLK, true: unix.F_SETLKW}
	if k == ofdLock {
		commands = map[bool]int{false: unix.F_OFD_SETLK, true: unix.F_OFD_SETLKW}
	}
	return os.NewSyscallError("fcntl", unix.FcntlFlock(f.Fd(), commands[wait], &unix.Flock_t{Type: int16(mode)}))
}

// isLocked reports whether a lock was refused because another owner has it.
func isLocked(err error) bool { return errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) }

// underLock takes a lock and runs step. It fails if the board shows a conflicting holder. The caller
// releases the lock afterwards, by unlocking or by closing the file.
func (w *worker) underLock(f *os.File, kind lockKind, mode lockMode, step func() error) error {
	wait := !w.oneIn(4)
	err := kind.set(f, mode, wait)
	if !wait && isLocked(err) {
		err = kind.set(f, mode, true)
	}
	if err != nil {
		return err
	}
	others := w.state.holders.Add(mode.weight()) - mode.weight()
	writers := others / exclusive.weight()
	readers := others % exclusive.weight()
	if writers > 0 || mode == exclusive && readers > 0 {
		return fmt.Errorf("two holders: got the lock on %s while it had %d exclusive and %d shared holders", f.Name(), writers, readers)
	}
	defer w.state.holders.Add(-mode.weight())
	return step()
}
