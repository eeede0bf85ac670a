package fusefs

import (
	"context"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// What a filesystem without limits says it has, and in what blocks space is told.
const (
	endlessBytes  = 1 << 62
	endlessInodes = 1 << 40
	blockSize     = 4096
)

// StatFs tells the space that is used and the limits, of the nearest directory with a quota.
func (b *bridge) StatFs(cancel <-chan struct{}, in *fuse.InHeader, out *fuse.StatfsOut) fuse.Status {
	return b.do(in, cancel, func(ctx context.Context) error {
		s, err := b.fs.SpaceAt(ctx, b.inode(in.NodeId), b.root)
		if err != nil {
			return err
		}
		*out = fuse.StatfsOut{Bsize: blockSize, Frsize: blockSize, NameLen: machine.MaxName}
		all, free := room(s.Used.Bytes, s.Limit.Bytes, endlessBytes)
		out.Blocks, out.Bfree, out.Bavail = all/blockSize, free/blockSize, free/blockSize
		out.Files, out.Ffree = room(s.Used.Inodes, s.Limit.Inodes, endlessInodes)
		return nil
	})
}

// room returns how much there is in all and how much of it is free. A limit may have
// been set below what is used.
func room(used, limit, endless uint64) (all, free uint64) {
	if limit == 0 {
		limit = endless
	}
	return limit, limit - min(used, limit)
}
