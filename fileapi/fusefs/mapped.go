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

// truncation is a smaller size that another host has given a file.
type truncation struct {
	size uint64
	seen uint64 // pages.events when it was read
}

// belowCut returns the part of a mapping's changed pages that is still in the file. Dropping the pages
// before a smaller size writes them, which must not extend the file again.
func (p *pages) belowCut(n machine.Ino, off uint64, data []byte) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(n)
	if f.cut == nil || f.written > f.cut.seen {
		return data
	}
	left := f.cut.size - min(off, f.cut.size)
	return data[:min(left, uint64(len(data)))]
}
