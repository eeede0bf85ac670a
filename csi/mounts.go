package csi

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// mountAt returns the topmost mount on a path, or nil. It does not touch the path, which may hang.
func mountAt(path string) (*mountinfo.Info, error) {
	parent, err := filepath.EvalSymlinks(filepath.Dir(filepath.Clean(path)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	path = filepath.Join(parent, filepath.Base(path))
	all, err := mountinfo.GetMounts(func(m *mountinfo.Info) (skip, stop bool) { return m.Mountpoint != path, false })
	if len(all) == 0 {
		return nil, err
	}
	return all[len(all)-1], err
}

func isReadOnly(m *mountinfo.Info) bool { return slices.Contains(strings.Split(m.Options, ","), "ro") }

// isMountOf reports whether a mount is of the filesystem on a device.
func isMountOf(m *mountinfo.Info, device string) bool {
	var st unix.Stat_t
	return unix.Stat(device, &st) == nil && unix.Mkdev(uint32(m.Major), uint32(m.Minor)) == st.Rdev
}

func containsMount(all []*mountinfo.Info, m *mountinfo.Info) bool {
	return slices.ContainsFunc(all, func(x *mountinfo.Info) bool { return x.ID == m.ID })
}

// bindsOf returns the other mounts of a staged filesystem, or the mounts of a device's file.
func bindsOf(source string, raw bool) ([]*mountinfo.Info, error) {
	if raw {
		var st unix.Stat_t
		if err := unix.Stat(source, &st); err != nil {
			return nil, err
		}
		return mountinfo.GetMounts(func(m *mountinfo.Info) (skip, stop bool) {
			return unix.Mkdev(uint32(m.Major), uint32(m.Minor)) != st.Dev || m.Root != "/"+filepath.Base(source), false
		})
	}
	staged, err := mountAt(source)
	if staged == nil {
		return nil, err
	}
	return mountinfo.GetMounts(func(m *mountinfo.Info) (skip, stop bool) {
		return m.Major != staged.Major || m.Minor != staged.Minor || m.Mountpoint == staged.Mountpoint, false
	})
}

// isDead reports whether the process of a FUSE mount is gone.
func isDead(path string) bool {
	var st unix.Statfs_t
	err := unix.Statfs(path, &st)
	return errors.Is(err, unix.ENOTCONN) || errors.Is(err, unix.ECONNABORTED)
}

// unmount removes all mounts on a path.
func (t *turn) unmount(ctx context.Context, path string, flags ...string) error {
	for {
		m, err := mountAt(path)
		if m == nil {
			return err
		}
		if _, err := t.run(ctx, nil, "umount", append(flags, path)...); err != nil {
			return err
		}
	}
}
