package fusefs

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/store"
)

// filesystemType is what /proc/mounts says that our filesystems are.
const (
	subtype        = "cairn"
	filesystemType = "fuse." + subtype
)

// processXattr is an attribute that only the root of a mount has: the number of the
// process that answers for it. It is not one of the filesystem's, so it is known whether
// the cluster answers or not, and the kernel asks nothing else before it.
const processXattr = "system.cairn.process"

// Mounted is a filesystem of ours on a directory of this machine.
type Mounted struct {
	Dir, Source string
	PID         int // of the process that answers for it
	process     int // a pidfd; -1: the process has died
}

// Find returns what is mounted on a directory. Close it. If nothing of ours is, the error
// is [store.KindNotFound].
func Find(dir string) (*Mounted, error) {
	dir, err := resolve(dir)
	if err != nil {
		return nil, cannot(dir, err, "")
	}
	table, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return nil, cannot(dir, err, "")
	}
	source, ok := sourceOf(string(table), dir)
	if !ok {
		return nil, &store.Error{Op: "find mount", Kind: store.KindNotFound, Resource: dir, Hint: "no Cairn filesystem is mounted there; `findmnt -t " + filesystemType + "` lists them"}
	}
	m := &Mounted{Dir: dir, Source: source}
	if m.PID, m.process, err = processOf(dir); err == nil && m.Dead() { // it may have been restarted just now
		m.PID, m.process, err = processOf(dir)
	}
	return m, err
}

// Resolve returns the directory that a mount at a path has.
func Resolve(dir string) (string, error) { return resolve(dir) }

// resolve returns where a path leads. It does not look at what is there, which may be a
// mount that does not answer.
func resolve(dir string) (string, error) {
	const links = 40 // as the kernel follows
	for range links {
		abs, err := filepath.Abs(dir)
		if err != nil {
			return dir, err
		}
		up, err := filepath.EvalSymlinks(filepath.Dir(abs))
		if err != nil {
			return abs, err
		}
		dir = filepath.Join(up, filepath.Base(abs))
		to, err := os.Readlink(dir)
		if err != nil {
			return dir, nil
		}
		if dir = to; !filepath.IsAbs(to) {
			dir = filepath.Join(up, to)
		}
	}
	return dir, syscall.ELOOP
}

// sourceOf finds what is uppermost on a directory in a table as proc(5) describes it.
func sourceOf(table, dir string) (source string, ok bool) {
	for line := range strings.Lines(table) {
		mount, kind, _ := strings.Cut(line, " - ")
		if f := strings.Fields(mount); len(f) < 5 || unescape(f[4]) != dir {
			continue
		}
		f := strings.Fields(kind)
		source, ok = "", len(f) > 1 && f[0] == filesystemType
		if ok {
			source = unescape(f[1])
		}
	}
	return source, ok
}

// unescape undoes what the kernel does to spaces, tabs, newlines and backslashes.
func unescape(s string) string {
	return strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace(s)
}

// processOf returns the process that answers for a mount and a pidfd of it, or -1 if there is
// none any more.
func processOf(dir string) (pid, fd int, err error) {
	var b [20]byte
	n, err := unix.Getxattr(dir, processXattr, b[:])
	if errors.Is(err, syscall.ENOTCONN) || errors.Is(err, syscall.ECONNABORTED) {
		return 0, -1, nil
	}
	if err != nil {
		return 0, -1, cannot(dir, err, "")
	}
	pid, err = strconv.Atoi(string(b[:n]))
	if err != nil {
		return 0, -1, cannot(dir, err, "")
	}
	fd, err = unix.PidfdOpen(pid, 0)
	if errors.Is(err, syscall.ESRCH) { // it ended just now, or is in another container
		return 0, -1, nil
	}
	return pid, fd, err
}

// Dead reports whether the process has died.
func (m *Mounted) Dead() bool { return m.process < 0 }

// Close forgets the mount, which stays as it is.
func (m *Mounted) Close() {
	if m.process >= 0 {
		_ = unix.Close(m.process)
	}
}

// Unmount unmounts the filesystem. While it is in use it is refused with
// [store.KindConflict], and the error says by whom; with lazily, it goes from the
// directory at once, and those who use it may go on.
func (m *Mounted) Unmount(lazily bool) error { return unmount(m.Dir, lazily) }

// Wait returns when the process has ended, which then has committed all that was written.
func (m *Mounted) Wait(ctx context.Context) error {
	for m.process >= 0 {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		fds := []unix.PollFd{{Fd: int32(m.process), Events: unix.POLLIN}}
		if n, err := unix.Poll(fds, int(waitStep/time.Millisecond)); n > 0 || err != nil && !errors.Is(err, syscall.EINTR) {
			return err
		}
	}
	return nil
}

// waitStep is how often Wait looks at its context.
const waitStep = 100 * time.Millisecond
