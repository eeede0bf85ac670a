package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/store"
)

// lockName is the file that a running process locks in a node's directory and on each open disk.
const lockName = "lock"

// A Reservation keeps other processes from starting on a node's directory and disks. It locks the
// directories themselves, so it writes nothing and also covers empty mount points.
type Reservation struct {
	dirs  []*os.File
	infos []os.FileInfo
}

// Reserve must precede every change to the directory or the disks of a configuration. It fails
// with [store.KindConflict] if another process is starting or running on one of them. Paths that
// do not exist are left out. Release the reservation when the node has opened its disks: it
// keeps their filesystems from being unmounted.
func Reserve(cfg *config.Config) (*Reservation, error) {
	r := &Reservation{}
	if err := r.Add(cfg.Dir); err != nil {
		return nil, err
	}
	for _, d := range cfg.Disks {
		if err := r.addDisk(d.Path); err != nil {
			r.Release()
			return nil, err
		}
	}
	return r, nil
}

// addDisk is Add, but leaves out a disk that hangs. That is locked when it is opened.
func (r *Reservation) addDisk(path string) error {
	one := &Reservation{infos: slices.Clone(r.infos)}
	_, err := readDiskOrUndo(path, func() (*Reservation, error) { return one, one.Add(path) }, (*Reservation).Release)
	if errors.Is(err, errNoResponse) {
		return nil
	}
	r.dirs = append(r.dirs, one.dirs...)
	r.infos = one.infos
	return err
}

// Add reserves one more directory, unless it is reserved already.
func (r *Reservation) Add(path string) error {
	dir, err := lockPath(path, unix.LOCK_EX)
	if dir == nil {
		return inUseError(path, err, "another process is starting on it")
	}
	info, statErr := dir.Stat()
	if statErr == nil && slices.ContainsFunc(r.infos, func(held os.FileInfo) bool { return os.SameFile(held, info) }) {
		return dir.Close()
	}
	if err := inUseError(path, err, "another process is starting on it"); err != nil {
		return errors.Join(err, dir.Close())
	}
	if err := checkUnused(path); err != nil {
		return errors.Join(err, dir.Close())
	}
	r.dirs = append(r.dirs, dir)
	r.infos = append(r.infos, info)
	return nil
}

// Release ends the reservation. It may be repeated.
func (r *Reservation) Release() {
	for _, dir := range r.dirs {
		_ = dir.Close() // nothing was written
	}
	r.dirs, r.infos = nil, nil
}

// lockPath opens an existing file or directory and tries to lock it. It returns the file also if
// that fails.
func lockPath(path string, how int) (*os.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	return f, unix.Flock(int(f.Fd()), how|unix.LOCK_NB)
}

// inUseError judges the error of lockPath. A path that is absent or broken is left to whoever
// opens it.
func inUseError(path string, err error, why string) error {
	switch {
	case errors.Is(err, unix.EWOULDBLOCK):
		return &store.Error{
			Op: "start", Kind: store.KindConflict, Resource: path, Err: errors.New(why),
			Hint: "stop that one, or choose another directory; nothing was changed",
		}
	case diskfs.Exhausted(err):
		return fmt.Errorf("lock %s: %w", path, err)
	}
	return nil
}

// checkUnused fails if a node runs in a directory, or has a disk or its metadata mirror there.
func checkUnused(path string) error {
	lock := filepath.Join(path, lockName)
	user := "another process"
	if pid, _ := os.ReadFile(lock); len(pid) > 0 { // the lock of a disk has none
		user = "process " + strings.TrimSpace(string(pid))
	}
	for _, held := range []string{lock, mirror.LockPath(path)} {
		f, err := lockPath(held, unix.LOCK_EX)
		if f != nil {
			_ = f.Close() // nothing was written
		}
		if err := inUseError(path, err, user+" is already using it"); err != nil {
			return err
		}
	}
	return nil
}

// checkDisksUnused is checkUnused for each disk that responds.
func checkDisksUnused(disks []config.Disk) error {
	for _, d := range disks {
		_, err := readDisk(d.Path, func() (any, error) { return nil, checkUnused(d.Path) })
		if err != nil && !errors.Is(err, errNoResponse) {
			return err
		}
	}
	return nil
}

// Registered is closed when the root group knows the node, and it has opened or formatted its disks.
func (n *Node) Registered() <-chan struct{} { return n.registered }
