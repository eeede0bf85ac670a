package fusefs

import (
	"context"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

// Unnamed is implemented by a [vfs.Filesystem] that supports O_TMPFILE.
type Unnamed interface {
	CreateUnnamed(ctx context.Context, x *machine.MakeUnnamed, flags uint32) (*machine.Attr, mount.File, error)
}

var _ Unnamed = (*mount.FS)(nil)

// Tmpfile creates and opens a file without a name. It never fails with ENOSYS: the kernel would
// not ask again, even after the cluster has been upgraded.
func (b *bridge) Tmpfile(cancel <-chan struct{}, in *fuse.CreateIn, out *fuse.CreateOut) fuse.Status {
	fs, ok := b.fs.(Unnamed)
	if !ok {
		return fuse.Status(syscall.EOPNOTSUPP)
	}
	x := &machine.MakeUnnamed{Caller: b.caller(&in.InHeader), Dir: b.inode(in.NodeId), Mode: uint16(in.Mode & machine.ModeAll), Umask: umask(in.Umask)}
	return b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		began := b.pages.begin(in.Pid)
		a, f, err := fs.CreateUnnamed(ctx, x, in.Flags)
		if err == nil {
			b.enter(&out.EntryOut, a, began)
			b.opened(f, a.Ino, in.Flags, in.Pid, &out.OpenOut)
		}
		return err
	})
}
