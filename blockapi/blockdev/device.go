package blockdev

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Disk is what a device reads and writes. Its methods are called concurrently. An error that is
// a [unix.Errno] is passed on to the kernel, and any other becomes EIO.
type Disk interface {
	Size() int64
	Read(ctx context.Context, p []byte, off int64) error
	Write(ctx context.Context, p []byte, off int64) error
	Trim(ctx context.Context, off, n int64) error
	Zero(ctx context.Context, off, n int64) error
}

// Driver is the kernel's driver of a device.
type Driver string

// The drivers.
const (
	Auto Driver = "auto" // NBD if the kernel has it, else Loop
	NBD  Driver = "nbd"
	Loop Driver = "loop" // over a file in a private FUSE filesystem
)

const (
	prefix = "cairn-"
	byID   = "/dev/disk/by-id"
)

// Device is a block device of this package.
type Device struct {
	Name   string
	Path   string // such as /dev/nbd0
	Driver Driver
}

// List returns the devices of this host.
func List() (all []Device) {
	entries, _ := os.ReadDir("/sys/block") // without sysfs there are none
	for _, e := range entries {
		d := Device{Path: "/dev/" + e.Name()}
		var ok bool
		switch {
		case strings.HasPrefix(e.Name(), "nbd"):
			d.Driver = NBD
			d.Name, ok = strings.CutPrefix(d.attribute("backend"), prefix)
		case strings.HasPrefix(e.Name(), "loop"):
			d.Driver = Loop
			d.Name, ok = strings.CutPrefix(strings.TrimSuffix(d.attribute("loop/backing_file"), " (deleted)"), "/"+loopDir+"/"+prefix)
		}
		if ok {
			all = append(all, d)
		}
	}
	return all
}

// Find returns the device with a name.
func Find(name string) (Device, bool) {
	for _, d := range List() {
		if d.Name == name {
			return d, true
		}
	}
	return Device{}, false
}

func (d Device) sysfs(name string) string {
	return filepath.Join("/sys/block", filepath.Base(d.Path), name)
}

// attribute returns a value in sysfs, or "" if there is none.
func (d Device) attribute(name string) string {
	b, _ := os.ReadFile(d.sysfs(name))
	return strings.TrimSpace(string(b))
}

// Size returns the size in bytes.
func (d Device) Size() int64 {
	sectors, _ := strconv.ParseInt(d.attribute("size"), 10, 64)
	return sectors * 512
}

// ReadOnly reports whether the kernel rejects writes.
func (d Device) ReadOnly() bool { return d.attribute("ro") == "1" }

// Link returns the stable path of the device with a name.
func Link(name string) string { return filepath.Join(byID, prefix+name) }

// link creates the stable path. Where udev runs it takes the link over, and tells systemd.
func (d Device) link() error {
	if err := os.MkdirAll(byID, 0o755); err != nil {
		return err
	}
	target := "../../" + filepath.Base(d.Path)
	if old, _ := os.Readlink(Link(d.Name)); old != target {
		if err := Unlink(d.Name); err != nil {
			return err
		}
		if err := os.Symlink(target, Link(d.Name)); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	d.announce()
	return nil
}

// Unlink removes the stable path of a name, if it exists.
func Unlink(name string) error {
	if err := os.Remove(Link(name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// announce makes udev look at the device again.
func (d Device) announce() {
	_ = os.WriteFile(d.sysfs("uevent"), []byte("change"), 0) // a container has neither udev nor a writable sysfs
}

// User says what uses the device, or returns "" if nothing does.
func (d Device) User() string {
	fd, err := unix.Open(d.Path, unix.O_RDONLY|unix.O_EXCL|unix.O_CLOEXEC, 0)
	if err == nil {
		unix.Close(fd)
	} else if errors.Is(err, unix.EBUSY) {
		mounts, _ := os.ReadFile("/proc/self/mounts")
		for line := range strings.Lines(string(mounts)) {
			if f := strings.Fields(line); len(f) > 1 && (d.is(f[0]) || f[0] == Link(d.Name)) {
				return "it is mounted on " + f[1]
			}
		}
		return "it is mounted, or held by another device or program"
	}
	open, _ := filepath.Glob("/proc/[0-9]*/fd/*")
	for _, file := range open {
		if target, _ := os.Readlink(file); d.is(target) {
			process := filepath.Dir(filepath.Dir(file))
			command, _ := os.ReadFile(process + "/comm")
			return fmt.Sprintf("process %s (%s) has it open", filepath.Base(process), strings.TrimSpace(string(command)))
		}
	}
	return ""
}

// is reports whether a path is that of the device or of one of its partitions.
func (d Device) is(path string) bool { return path == d.Path || strings.HasPrefix(path, d.Path+"p") }

// Remove deletes the device and its stable path. If the device is in use, the kernel keeps it
// until its last user closes it, and an NBD device fails all requests until then.
func (d Device) Remove() error {
	remove := removeLoop
	if d.Driver == NBD {
		remove = removeNBD
	}
	if err := remove(d); err != nil {
		return fmt.Errorf("remove %s: %w", d.Path, err)
	}
	d.announce()
	return Unlink(d.Name)
}

// Server serves a device.
type Server struct {
	Device
	// Done receives nil when the device has been removed, or the reason why it is not served.
	Done <-chan error

	disk Disk
}

// Create makes a device and serves it.
func Create(name string, driver Driver, disk Disk, readOnly bool) (s *Server, err error) {
	if driver != Loop {
		s, err = createNBD(name, disk, readOnly)
	}
	if driver == Loop || driver == Auto && errors.Is(err, errNoNBD) {
		s, err = createLoop(name, disk, readOnly)
	}
	if err != nil {
		return nil, err
	}
	return s, s.link()
}

// Resume serves an [NBD] device whose process has died.
func Resume(d Device, disk Disk) (*Server, error) {
	s, err := resumeNBD(d, disk)
	if err != nil {
		return nil, err
	}
	return s, s.link()
}

// Resize gives the device the size of its disk, if that has grown.
func (s *Server) Resize() error {
	switch size := s.disk.Size(); {
	case size <= s.Size():
		return nil
	case s.Driver == NBD:
		return resizeNBD(s.Device, size)
	}
	return resizeLoop(s.Device)
}

// errnoOf returns the kernel's view of a disk's error.
func errnoOf(err error) unix.Errno {
	if errno, ok := err.(unix.Errno); ok || err == nil {
		return errno
	}
	return unix.EIO
}
