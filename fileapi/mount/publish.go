package mount

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// Programs publish a file by giving it its final name, and many close it only afterwards. So what was
// written to a file is committed before a rename or a link: the new name never leads to less.

// flushBeforeRename commits the buffered writes of the files that a rename moves.
func (fs *FS) flushBeforeRename(ctx context.Context, x *machine.Rename) error {
	buffered := slices.DeleteFunc(fs.inodes.list(), func(n *inode) bool { return !n.unwritten() && n.unreported() == nil })
	if len(buffered) == 0 {
		return nil
	}
	err := fs.flushNamed(ctx, place{x.Dir, x.Name}, buffered)
	if err != nil || !x.Exchange {
		return err
	}
	return fs.flushNamed(ctx, place{x.ToDir, x.ToName}, buffered)
}

// flushNamed flushes the file that has a name. The mount does not know which files are below a
// directory, so for one it flushes all that are buffered.
func (fs *FS) flushNamed(ctx context.Context, p place, buffered []*inode) error {
	who := &machine.Caller{}
	a, err := fs.lookup(ctx, who, p.dir, p.name)
	if err != nil {
		return err
	}
	if a.Type != machine.TypeDir {
		return fs.flushBeforeNaming(ctx, a.Ino)
	}
	for _, n := range buffered {
		if err := n.flush(ctx, true); err != nil {
			return err
		}
	}
	return nil
}

// flushBeforeNaming commits the buffered writes of a file. If some were lost and the writer does not
// know yet, it returns their error, so that an incomplete file does not replace a complete one.
func (fs *FS) flushBeforeNaming(ctx context.Context, no machine.Ino) error {
	n := fs.inodes.get(no)
	if n == nil {
		return nil
	}
	if n.unwritten() {
		if err := n.flush(ctx, true); err != nil {
			return err
		}
	}
	return n.unreported()
}
