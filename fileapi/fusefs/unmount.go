package fusefs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// unmount takes away what is uppermost on a directory. The kernel may take a file that was
// closed a moment ago for open, and the server may be moving a directory for [moveTime], so a
// refusal counts after some attempts only.
func unmount(dir string, lazily bool) error {
	err := detach(dir, lazily)
	backoff := retry.Exponential(5*time.Millisecond, 80*time.Millisecond)
	for retries := 0; err != nil && retries < 10; retries++ {
		time.Sleep(backoff.Next())
		err = detach(dir, lazily)
	}
	if err == nil {
		return nil
	}
	e := &store.Error{Op: "unmount", Kind: store.KindInternal, Resource: dir, Err: err}
	if by := users(dir); len(by) > 0 || errors.Is(err, unix.EBUSY) {
		e.Kind, e.Hint = store.KindConflict, "`fuser -vm "+dir+"` lists the processes that use it; `cairn umount --force` detaches it while they keep running"
		if len(by) > 0 {
			e.Err = fmt.Errorf("in use by %s", strings.Join(by, ", "))
		}
	}
	return e
}

func detach(dir string, lazily bool) error {
	if os.Geteuid() == 0 {
		flags := unix.UMOUNT_NOFOLLOW
		if lazily {
			flags |= unix.MNT_DETACH
		}
		return unix.Unmount(dir, flags)
	}
	args := []string{"-u", dir}
	if lazily {
		args = []string{"-u", "-z", dir}
	}
	out, err := exec.Command("fusermount3", args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(string(out)))
	}
	return nil
}

// users returns the processes that have something below a directory open, mapped, or for
// their own directory, as "NAME (PID)". It reads where links lead and asks no filesystem.
func users(dir string) (all []string) {
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, p := range processes {
		open, _ := filepath.Glob(p + "/fd/*")
		mapped, _ := filepath.Glob(p + "/map_files/*")
		for _, link := range append(append(open, mapped...), p+"/cwd", p+"/root") {
			if to, _ := os.Readlink(link); to == dir || strings.HasPrefix(to, dir+"/") {
				name, _ := os.ReadFile(p + "/comm")
				all = append(all, fmt.Sprintf("%s (%s)", strings.TrimSpace(string(name)), filepath.Base(p)))
				break
			}
		}
	}
	return all
}
