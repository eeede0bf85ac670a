package fusefs

import (
	"log/slog"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/vfs"
)

// bridge answers the kernel's requests. What it does not answer is ENOSYS, which the
// kernel asks once and takes for: a directory needs no fsync,
// and access(2) is decided by the kernel.
type bridge struct {
	fuse.RawFileSystem
	fs    vfs.Filesystem
	locks vfs.Locks // nil: they are the kernel's
	root  machine.Ino
	// grant is what the mount may do.
	grant   guard.Grant
	pages   pages
	dirs    *follower // nil if the filesystem has [vfs.Numbering]
	log     *slog.Logger
	open    handles
	running running
	kernel  *connection

	removers removers
}

// inode returns the inode of a node id. They are the same but for the root, which has
// a fixed one that no inode has, and for aliases: see directories.go.
func (b *bridge) inode(node uint64) machine.Ino {
	if node == fuse.FUSE_ROOT_ID {
		return b.root
	}
	if b.dirs != nil && isAlias(node) {
		return aliased(node)
	}
	return machine.Ino(node)
}

func (b *bridge) node(n machine.Ino) uint64 {
	if n == b.root {
		return fuse.FUSE_ROOT_ID
	}
	return uint64(n)
}

// movable reports whether an inode is a directory whose place is kept track of.
func (b *bridge) movable(a *machine.Attr) bool {
	return b.dirs != nil && a.Type == machine.TypeDir && a.Ino != b.root && !a.Ino.Past()
}

// Forget says that the kernel has let go of a node.
func (b *bridge) Forget(node, times uint64) {
	b.pages.forget(b.inode(node))
	if b.dirs != nil {
		b.dirs.forget(node, times)
	}
	if f, ok := b.fs.(vfs.Numbering); ok {
		f.Forget(b.inode(node), times)
	}
}
