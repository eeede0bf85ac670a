package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// SpaceAt is [machine.Client.SpaceAt] for any inode. A file counts as its directory, and an inode
// without a name as top.
func (fs *FS) SpaceAt(ctx context.Context, at, top machine.Ino) (*machine.Space, error) {
	if at != top {
		a, err := fs.Attr(ctx, at)
		switch {
		case err != nil || a.Links == 0: // an error that is not the inode's own recurs below
			at = top
		case a.Type != machine.TypeDir:
			at = a.Parent
		}
	}
	return look(ctx, fs, fs.behind.count(), func(ctx context.Context) (*machine.Space, error) { return fs.rows.SpaceAt(ctx, at, top) })
}
