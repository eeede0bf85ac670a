package fusefs

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/cairn-storage/cairn/store"
)

// device is where the kernel speaks to filesystems.
const device = "/dev/fuse"

// cannot makes the error of a mount. Without a hint, it gets a general one.
func cannot(dir string, err error, hint string) error {
	kind, general := store.KindInternal, "check the directory and the options; `dmesg` may show the kernel's reason"
	switch {
	case errors.Is(err, fs.ErrNotExist):
		kind, general = store.KindNotFound, "check the path"
	case errors.Is(err, fs.ErrPermission):
		kind, general = store.KindDenied, "use a directory that this user owns, or run the command as root"
	}
	return &store.Error{Op: "mount", Kind: kind, Resource: dir, Hint: cmp.Or(hint, general), Err: err}
}

// Vacate makes room for a mount: what is left of one whose process has died goes. One that is
// alive is [store.KindExists].
func Vacate(dir string) error {
	m, err := Find(dir)
	if store.Is(err, store.KindNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	defer m.Close()
	if m.Dead() {
		return m.Unmount(true)
	}
	return &store.Error{
		Op: "mount", Kind: store.KindExists, Resource: dir, Err: fmt.Errorf("%s is mounted there", m.Source), Hint: "`cairn umount " + dir + "` ends that",
	}
}

// mountable checks what a mount needs, so that who lacks it learns what to do.
func mountable(dir, device string, super bool) error {
	i, err := os.Stat(dir)
	switch {
	case errors.Is(err, syscall.ENOTCONN):
		return cannot(dir, err, "the process of the filesystem mounted there has died: run `umount "+dir+"` first")
	case err != nil:
		return cannot(dir, err, "create the directory: `mkdir -p "+dir+"`")
	case !i.IsDir():
		return cannot(dir, syscall.ENOTDIR, "name a directory")
	}
	if _, err := os.Stat(device); err != nil {
		return cannot(dir, err, "load the kernel module: `modprobe fuse`; a container needs `--device /dev/fuse --cap-add SYS_ADMIN`")
	}
	if _, err := exec.LookPath("fusermount3"); err != nil && !super {
		return cannot(dir, err, "install the package fuse3, or mount as root")
	}
	return nil
}

// empty refuses a directory with something in it, which a mount would hide.
func empty(dir string) error {
	names, err := os.ReadDir(dir)
	if err != nil {
		return cannot(dir, err, "")
	}
	if len(names) > 0 {
		return &store.Error{Op: "mount", Kind: store.KindNotEmpty, Resource: dir, Hint: "the mount would hide the directory's contents: use an empty directory, or pass --nonempty"}
	}
	return nil
}

// helperError is a failure of fusermount3.
type helperError struct {
	err    error
	output string
}

func (e *helperError) Error() string {
	return fmt.Sprintf("fusermount3 failed (%v): %s", e.err, e.output)
}

// hint returns the next step. fusermount3 exits with 1 for every cause, so only its message tells them apart.
func (e *helperError) hint() string {
	for _, known := range []struct{ message, hint string }{
		{"user_allow_other", "add the line user_allow_other to /etc/fuse.conf, or drop the option allow_other"},
		{"too many", "unmount another FUSE filesystem, or raise mount_max in /etc/fuse.conf"},
		{device, "give this user read and write access to " + device + ", or mount as root"},
		{"mountpoint", "use a directory that this user owns and may write to, or mount as root"},
		{"not permitted", "fusermount3 must be setuid root, and a container needs `--device /dev/fuse --cap-add SYS_ADMIN`; or mount as root"},
	} {
		if strings.Contains(e.output, known.message) {
			return known.hint
		}
	}
	return "correct what fusermount3 reports, or mount as root"
}

// refused is the error of a mount that the kernel, or fusermount3, did not allow.
func refused(dir string, err error) error {
	var helper *helperError
	switch {
	case errors.As(err, &helper):
		return cannot(dir, err, helper.hint())
	case errors.Is(err, fs.ErrPermission):
		return cannot(dir, err, "a container needs `--device /dev/fuse --cap-add SYS_ADMIN`")
	}
	return cannot(dir, err, "")
}
