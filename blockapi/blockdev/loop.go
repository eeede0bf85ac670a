package blockdev

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// loopDir holds the file in the FUSE filesystem. That is detached as soon as the loop device has
// the file open, so no mount is ever left behind, and the kernel reports the backing file as
// /by-id/cairn-NAME. The filesystem ends when the device lets go of the file.
const loopDir = "by-id"

func createLoop(name string, disk Disk, readOnly bool) (*Server, error) {
	dir, err := os.MkdirTemp("/run", "cairn-loop-")
	if err != nil {
		return nil, err
	}
	defer os.Remove(dir)
	root := &fs.Inode{}
	server, err := fs.Mount(dir, root, &fs.Options{
		MountOptions: fuse.MountOptions{
			FsName: prefix + name, Name: "cairn-volume", DirectMountStrict: true, DisableXAttrs: true, AllowOther: true,
			Options: []string{"default_permissions"}, MaxWrite: 1 << 20, MaxBackground: 128, ExtraCapabilities: fuse.CAP_ASYNC_DIO,
		},
		OnAdd: func(ctx context.Context) {
			parent := root.NewPersistentInode(ctx, &fs.Inode{}, fs.StableAttr{Mode: unix.S_IFDIR})
			root.AddChild(loopDir, parent, false)
			parent.AddChild(prefix+name, parent.NewPersistentInode(ctx, &file{disk: disk}, fs.StableAttr{}), false)
		},
	})
	if err != nil {
		return nil, fmt.Errorf("mount FUSE for a loop device: %w (the kernel needs the module nbd, or both fuse and loop)", err)
	}
	mode := unix.O_RDWR
	flags := uint32(unix.LO_FLAGS_DIRECT_IO | unix.LO_FLAGS_PARTSCAN)
	if readOnly {
		mode, flags = unix.O_RDONLY, flags|unix.LO_FLAGS_READ_ONLY
	}
	backing, err := unix.Open(filepath.Join(dir, loopDir, prefix+name), mode|unix.O_DIRECT|unix.O_CLOEXEC, 0)
	if err == nil {
		defer unix.Close(backing)
	}
	err = errors.Join(err, unix.Unmount(dir, unix.MNT_DETACH))
	if err != nil {
		return nil, fmt.Errorf("open the file for a loop device: %w", err)
	}
	path, err := configureLoop(&unix.LoopConfig{Fd: uint32(backing), Size: 512, Info: unix.LoopInfo64{Flags: flags}})
	if err != nil {
		return nil, fmt.Errorf("create a loop device: %w (this needs Linux 5.8 and the module loop)", err)
	}
	done := make(chan error, 1)
	go func() {
		server.Wait()
		done <- nil
	}()
	return &Server{Device: Device{Name: name, Path: path, Driver: Loop}, Done: done, disk: disk}, nil
}

// configureLoop sets up a free loop device and returns its path.
func configureLoop(cfg *unix.LoopConfig) (path string, err error) {
	for range 100 { // another program may take the same one
		err = withDevice("/dev/loop-control", unix.O_RDWR, func(fd int) error {
			n, err := unix.IoctlRetInt(fd, unix.LOOP_CTL_GET_FREE)
			path = fmt.Sprintf("/dev/loop%d", n)
			return err
		})
		if err == nil {
			err = withDevice(path, unix.O_RDWR, func(fd int) error { return unix.IoctlLoopConfigure(fd, cfg) })
		}
		if !errors.Is(err, unix.EBUSY) {
			break
		}
	}
	return path, err
}

// withDevice opens a device for f. A kernel may forbid opening a mounted one for writing.
func withDevice(path string, mode int, f func(fd int) error) error {
	fd, err := unix.Open(path, mode|unix.O_CLOEXEC, 0)
	if err != nil {
		return &os.PathError{Op: "open", Path: path, Err: err}
	}
	defer unix.Close(fd)
	return f(fd)
}

func resizeLoop(d Device) error {
	return withDevice(d.Path, unix.O_RDONLY, func(fd int) error {
		// The status includes a stat of the file, without which older kernels keep its old size.
		if _, err := unix.IoctlLoopGetStatus64(fd); err != nil {
			return err
		}
		return unix.IoctlSetInt(fd, unix.LOOP_SET_CAPACITY, 0)
	})
}

func removeLoop(d Device) error {
	err := withDevice(d.Path, unix.O_RDONLY, func(fd int) error { return unix.IoctlSetInt(fd, unix.LOOP_CLR_FD, 0) })
	if errors.Is(err, unix.ENXIO) { // it is gone already
		return nil
	}
	return err
}

// file is a disk as a FUSE file. Its requests ignore interrupts, which a loop device would
// report as I/O errors.
type file struct {
	fs.Inode
	disk Disk
}

var _ interface {
	fs.NodeGetattrer
	fs.NodeOpener
	fs.NodeReader
	fs.NodeWriter
	fs.NodeFsyncer
	fs.NodeAllocater
	fs.NodeStatfser
} = (*file)(nil)

func (f *file) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode, out.Size, out.Nlink = 0o600, uint64(f.disk.Size()), 1
	return 0
}

// Statfs gives the loop device its discard granularity.
func (f *file) Statfs(_ context.Context, out *fuse.StatfsOut) syscall.Errno {
	out.Bsize = 4096
	out.Frsize = 4096
	out.NameLen = 255
	return 0
}

func (f *file) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return nil, fuse.FOPEN_DIRECT_IO | fuse.FOPEN_NOFLUSH | fuse.FOPEN_PARALLEL_DIRECT_WRITES, 0
}

func (f *file) Read(_ context.Context, _ fs.FileHandle, p []byte, off int64) (fuse.ReadResult, syscall.Errno) {
	return fuse.ReadResultData(p), errnoOf(f.disk.Read(context.Background(), p, off))
}

func (f *file) Write(_ context.Context, _ fs.FileHandle, p []byte, off int64) (uint32, syscall.Errno) {
	return uint32(len(p)), errnoOf(f.disk.Write(context.Background(), p, off))
}

func (f *file) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno { return 0 }

// Allocate serves both discarding and zeroing, which the loop driver does not tell apart.
func (f *file) Allocate(_ context.Context, _ fs.FileHandle, off, n uint64, mode uint32) syscall.Errno {
	if mode&(unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_ZERO_RANGE) == 0 {
		return unix.EOPNOTSUPP
	}
	return errnoOf(f.disk.Zero(context.Background(), int64(off), int64(n)))
}
