package fusefs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"syscall"

	"github.com/cairn-storage/cairn/store"
)

// device is where the kernel speaks to filesystems.
const device = "/dev/fuse"

// cannot makes the error of a mount.
func cannot(dir string, err error, hint string) error {
	kind := store.KindInternal
	switch {
	case errors.Is(err, fs.ErrNotExist):
		kind = store.KindNotFound
	case errors.Is(err, fs.ErrPermission):
		kind = store.KindDenied
	}
	return &store.Error{Op: "mount", Kind: kind, Resource: dir, Hint: hint, Err: err}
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

// refused is the error of a mount that the kernel, or fusermount3, did not allow.
func refused(dir string, err error) error {
	hint := ""
	if errors.Is(err, fs.ErrPermission) {
		hint = "a container needs `--device /dev/fuse --cap-add SYS_ADMIN`"
	}
	return cannot(dir, err, hint)
}
