package fusefs

import (
	"encoding/binary"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/mount"
)

// forget returns what tells the kernel to forget something. An error says that it knows nothing
// of that, or that it has let go of the filesystem.
func (c *connection) forget(b *bridge) func(mount.Change) {
	return func(x mount.Change) {
		node := b.node(x.Ino)
		switch {
		case x.Name != "":
			c.notify(fuse.NOTIFY_INVAL_ENTRY, &fuse.NotifyInvalEntryOut{Parent: node, NameLen: uint32(len(x.Name))}, x.Name+"\x00")
		case x.Pages:
			c.notify(fuse.NOTIFY_INVAL_INODE, &fuse.NotifyInvalInodeOut{Ino: node}, "")
		default:
			c.notify(fuse.NOTIFY_INVAL_INODE, &fuse.NotifyInvalInodeOut{Ino: node, Off: -1}, "")
		}
	}
}

// cached reports whether the kernel has a node. It asks with a notice that only drops the node's
// attributes, takes no lock, and fails for an unknown node.
func (c *connection) cached(node uint64) bool {
	return c.write(notice(fuse.NOTIFY_INVAL_INODE, &fuse.NotifyInvalInodeOut{Ino: node, Off: -1}, "")) == nil
}

// notify sends a notice: an answer to nothing, with its code where else an error is.
func (c *connection) notify(code int32, what any, behind string) {
	_ = c.write(notice(code, what, behind))
}

func notice(code int32, what any, behind string) []byte {
	size := answerSize + binary.Size(what) + len(behind)
	b, _ := binary.Append(make([]byte, 0, size), binary.NativeEndian, &fuse.OutHeader{Length: uint32(size), Status: -code})
	b, _ = binary.Append(b, binary.NativeEndian, what)
	return append(b, behind...)
}
