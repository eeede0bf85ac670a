package csi

import (
	"errors"
	"io/fs"
	"os"
	"strconv"
	"syscall"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
)

// The driver applies a pod's fsGroup itself (VOLUME_MOUNT_GROUP). Otherwise the kubelet would
// change every file of every volume, and so rewrite every object of a bucket.

// mountGroup returns the group that is to have access to a volume, or -1.
func mountGroup(c *spec.VolumeCapability) (int, error) {
	text := c.GetMount().GetVolumeMountGroup()
	if text == "" {
		return -1, nil
	}
	gid, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return -1, invalid("the volume mount group is %q; use a numeric group ID", text)
	}
	return int(gid), nil
}

// groupMode returns a mode with the rights that Kubernetes gives to an fsGroup.
func groupMode(mode fs.FileMode) fs.FileMode {
	if mode.IsDir() {
		return mode | 0o770 | fs.ModeSetgid
	}
	return mode | 0o660
}

// shareWithGroup gives a group all files of a volume, unless it has the top directory already.
// That is changed last, so an interrupted pass is repeated.
func shareWithGroup(dir string, gid int) error {
	root, err := os.OpenRoot(dir) // other pods may swap a directory for a link meanwhile
	if err != nil {
		return err
	}
	defer root.Close()
	top, err := root.Lstat(".")
	if err != nil || isShared(top, gid) {
		return err
	}
	err = fs.WalkDir(root.FS(), ".", func(path string, _ fs.DirEntry, err error) error {
		if err == nil && path != "." {
			err = share(root, path, gid)
		}
		return ignoreUnchangeable(err)
	})
	if err != nil {
		return err
	}
	return ignoreUnchangeable(share(root, ".", gid))
}

// ignoreUnchangeable passes over files that are gone, immutable or read-only, as the kubelet does.
func ignoreUnchangeable(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
		return nil
	}
	return err
}

func isShared(info fs.FileInfo, gid int) bool {
	return int(info.Sys().(*syscall.Stat_t).Gid) == gid && info.Mode() == groupMode(info.Mode())
}

func share(root *os.Root, path string, gid int) error {
	info, err := root.Lstat(path)
	if err != nil || isShared(info, gid) {
		return err
	}
	if err := root.Lchown(path, -1, gid); err != nil || info.Mode().Type() == fs.ModeSymlink {
		return err
	}
	return root.Chmod(path, groupMode(info.Mode()))
}
