package contention

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

func lockFile(w *worker) string { return w.path(countersDir, w.name+".lock") }

func createLockFile(w *worker) error {
	return errors.Join(createCounter(w), os.WriteFile(lockFile(w), nil, 0o644))
}

// guardCounter is the loop of flock(1): open, lock, work, close. Nobody writes the lock file, so a
// mount can open it from its cache, while the release of the previous lock is still under way.
func (k lockKind) guardCounter(w *worker) error {
	for w.more() {
		lock, err := os.OpenFile(lockFile(w), os.O_RDWR, 0)
		if err != nil {
			return err
		}
		err = w.underLock(lock, k, exclusive, func() error {
			if w.oneIn(2) {
				return nil // there is nothing to do
			}
			if err := increaseAndClose(w); err != nil {
				return err
			}
			return k.expectLocked(filepath.Join(w.mount(1), countersDir, w.name+".lock"))
		})
		if err := errors.Join(err, lock.Close()); err != nil {
			return err
		}
	}
	return nil
}

// expectLocked tries to take a lock that this process holds through another open file.
func (k lockKind) expectLocked(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	err = k.set(f, shared, false)
	switch {
	case err == nil:
		err = fmt.Errorf("two holders: got the lock on %s while holding it through another mount", path)
	case isLocked(err):
		err = nil
	}
	return errors.Join(err, f.Close())
}

func increaseAndClose(w *worker) error {
	file, err := os.OpenFile(w.path(countersDir, w.name), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	f := &counterFile{File: file}
	return errors.Join(f.increase(w), f.close())
}
