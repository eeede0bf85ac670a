package fusefs

import (
	"context"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

// Mappable is a [Filesystem] that commits a file before it gives it a new name, and needs the changes
// in mappings for that. Its methods call write for each file that may have some.
type Mappable interface {
	BeforeRename(ctx context.Context, x *machine.Rename, write func(machine.Ino)) error
	BeforeLink(n machine.Ino, write func(machine.Ino)) error
}

var _ Mappable = (*mount.FS)(nil)

// writeMapped makes the kernel write the changed pages of the files that before names. The kernel
// holds inodes during a rename or a link, but writing pages needs none.
func (b *bridge) writeMapped(h *fuse.InHeader, cancel <-chan struct{}, before func(context.Context, Mappable, func(machine.Ino)) error) fuse.Status {
	fs, ok := b.fs.(Mappable)
	if !ok {
		return fuse.OK
	}
	paused := false
	write := func(n machine.Ino) {
		if !paused {
			paused = !b.kernel.writePages(b.node(n))
		}
	}
	status := b.do(h, cancel, func(ctx context.Context) error { return before(ctx, fs, write) })
	if paused {
		return statusRestart
	}
	return status
}
