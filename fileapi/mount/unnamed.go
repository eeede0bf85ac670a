package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// CreateUnnamed creates and opens a file without a name, which [FS.Link] can give it.
func (fs *FS) CreateUnnamed(ctx context.Context, x *machine.MakeUnnamed, flags uint32) (*machine.Attr, File, error) {
	a, err := do(ctx, fs, false, func(ctx context.Context, s machine.SessionID) (*machine.Attr, error) {
		x.Session = s
		return fs.rows.MakeUnnamed(ctx, x)
	})
	if err != nil {
		return nil, nil, err
	}
	h, err := fs.handle(fs.ctx, &x.Caller, a.Ino, flags)
	fs.inodes.unnamed(&machine.Removed{Ino: a.Ino})
	if err != nil {
		return nil, nil, err
	}
	h.n.mu.Lock()
	defer h.n.mu.Unlock()
	h.n.mu.temporary = true
	h.n.recordLocked()
	return a, h, nil
}

// linker returns the command that links an inode. The data of a file of CreateUnnamed is committed
// first, so that the name never leads to an incomplete file.
func (fs *FS) linker(ctx context.Context, no machine.Ino) (func(context.Context, *machine.Link) (*machine.Attr, error), error) {
	n := fs.inodes.get(no)
	if n == nil || !n.temporary() {
		return fs.rows.Link, nil
	}
	if err := n.sync(ctx); err != nil {
		return nil, err
	}
	return fs.rows.LinkUnnamed, n.unreported()
}

func (n *inode) temporary() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.temporary
}
