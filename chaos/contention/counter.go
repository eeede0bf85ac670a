package contention

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// counterSize spans a whole page and a partial one.
const counterSize = 6000

// counter is a file that holds a number, which processes read and increase under a lock.
type counter struct {
	kind   lockKind
	mapped bool
}

func (c counter) work(name string) work {
	return work{name, createCounter, []func(*worker) error{c.run}}
}

func counterContent(value int64) []byte { return content("count", value, counterSize) }

func createCounter(w *worker) error {
	return os.WriteFile(w.path(countersDir, w.name), counterContent(0), 0o644)
}

func (c counter) run(w *worker) error {
	for w.more() {
		if err := c.use(w, false); err != nil {
			return err
		}
	}
	if w.state.failed.Load() {
		return nil
	}
	return c.use(w, true) // somebody must read the last increase
}

// use opens the file, takes the lock once or several times, and closes the file. The last lock is
// released either by the close alone or by an unlock before it.
func (c counter) use(w *worker, onlyRead bool) (err error) {
	f := &counterFile{}
	f.File, err = os.OpenFile(w.path(countersDir, w.name), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.close()) }()
	if c.mapped {
		f.memory, err = unix.Mmap(int(f.Fd()), 0, counterSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
		if err != nil {
			return os.NewSyscallError("mmap", err)
		}
	}
	for {
		mode, step := exclusive, f.increase
		if onlyRead || w.oneIn(5) {
			mode, step = shared, f.check
		}
		if err := w.underLock(f.File, c.kind, mode, func() error { return step(w) }); err != nil {
			return err
		}
		if w.oneIn(3) {
			return nil
		}
		if err := c.kind.set(f.File, unlocked, false); err != nil {
			return err
		}
		if w.oneIn(4) || !w.more() {
			return nil
		}
	}
}

// counterFile is an open counter.
type counterFile struct {
	*os.File
	memory []byte // nil: it is not mapped
}

// check compares the file with the value on the board.
func (f *counterFile) check(w *worker) error {
	got := bytes.Clone(f.memory)
	if f.memory == nil {
		got = make([]byte, counterSize+1)
		n, err := f.ReadAt(got, 0)
		if err != nil && err != io.EOF {
			return err
		}
		got = got[:n]
	}
	if err := compare(got, counterContent(w.state.value.Load()), 0); err != nil {
		return fmt.Errorf("%s under its lock: %w", f.Name(), err)
	}
	return nil
}

// increase writes the next value. It often leaves the flush to the release of the lock.
func (f *counterFile) increase(w *worker) error {
	if err := f.check(w); err != nil {
		return err
	}
	next := counterContent(w.state.value.Add(1))
	defer w.countRound()
	if f.memory == nil {
		_, err := f.WriteAt(next, 0)
		return err
	}
	copy(f.memory, next)
	if w.oneIn(2) {
		return os.NewSyscallError("msync", unix.Msync(f.memory, unix.MS_SYNC))
	}
	return nil
}

func (f *counterFile) close() (err error) {
	if f.memory != nil {
		err = os.NewSyscallError("munmap", unix.Munmap(f.memory))
	}
	return errors.Join(err, f.Close())
}
