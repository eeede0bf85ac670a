package mount

import (
	"context"
	"slices"
	"syscall"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Programs publish a file by giving it its final name, and many close it only afterwards. So what was
// written to a file is committed before a rename or a link: the new name never leads to less.

// countMappable adds to the inode's count if the file's mode allows a shared, writable mapping.
func (h *handle) countMappable(delta int32) {
	if h.flags&syscall.O_ACCMODE == syscall.O_RDWR {
		h.n.mappable.Add(delta)
	}
}

// BeforeRename is for a kernel, whose mappings may hold changes that the mount has not seen. It calls
// write for each file that the rename moves and that may be mapped, and fails if those writes do.
func (fs *FS) BeforeRename(ctx context.Context, x *machine.Rename, write func(machine.Ino)) error {
	files, err := fs.movedBy(ctx, x, func(n *inode) bool { return n.mappable.Load() > 0 })
	if err != nil {
		return err
	}
	for _, n := range files {
		if err := n.writeMapped(write); err != nil {
			return err
		}
	}
	return nil
}

// BeforeLink is [FS.BeforeRename] for a link.
func (fs *FS) BeforeLink(no machine.Ino, write func(machine.Ino)) error {
	n := fs.inodes.get(no)
	if n == nil || n.mappable.Load() == 0 {
		return nil
	}
	return n.writeMapped(write)
}

// writeMapped calls write, and returns the error of bytes that were dropped meanwhile. A synchronous
// write has reported that to the kernel, but not to the program.
func (n *inode) writeMapped(write func(machine.Ino)) error {
	before, _ := n.failed()
	write(n.no)
	after, err := n.failed()
	if after == before {
		return nil
	}
	return notKept("bytes written to "+n.no.String()+" are lost", err, "write the file again")
}

// flushBeforeRename commits the buffered writes of the files that a rename moves.
func (fs *FS) flushBeforeRename(ctx context.Context, x *machine.Rename) error {
	files, err := fs.movedBy(ctx, x, func(n *inode) bool { return n.unwritten() || n.unreported() != nil })
	if err != nil {
		return err
	}
	for _, n := range files {
		if err := fs.flushBeforeNaming(ctx, n.no); err != nil {
			return err
		}
	}
	return nil
}

// movedBy returns the files in use that match and that a rename moves, also with a directory.
func (fs *FS) movedBy(ctx context.Context, x *machine.Rename, match func(*inode) bool) ([]*inode, error) {
	files := slices.DeleteFunc(fs.inodes.list(), func(n *inode) bool { return !match(n) })
	if len(files) == 0 {
		return nil, nil
	}
	names := []place{{x.Dir, x.Name}}
	if x.Exchange {
		names = append(names, place{x.ToDir, x.ToName})
	}
	var moved []*inode
	for _, p := range names {
		a, err := fs.lookup(ctx, &machine.Caller{}, p.dir, p.name)
		if err != nil {
			return nil, err
		}
		dirs := map[machine.Ino]bool{a.Ino: true}
		for _, n := range files {
			moves := n.no == a.Ino
			if a.Type == machine.TypeDir {
				moves, err = fs.below(ctx, n, dirs)
			}
			if err != nil {
				return nil, err
			}
			if moves {
				moved = append(moved, n)
			}
		}
	}
	return moved, nil
}

// below reports whether a file may have a name in a tree. dirs tells of directories whether they are
// in it; it has at least the top, and grows. A file knows only one of its directories, so one with
// several names may be anywhere.
func (fs *FS) below(ctx context.Context, n *inode, dirs map[machine.Ino]bool) (bool, error) {
	a, err := fs.attr(ctx, n.no)
	switch {
	case store.ReasonOf(err) == machine.ReasonStale: // it is gone, or its creation was rejected
		fs.inodes.Lock()
		dir := n.dir
		fs.inodes.Unlock()
		if n.uncreated() == nil {
			return false, nil
		}
		return fs.within(ctx, dir, dirs)
	case outOfReach(err):
		return false, nil
	case err != nil:
		return false, err
	case a.Links != 1:
		return a.Links > 1, nil
	}
	return fs.within(ctx, a.Parent, dirs)
}

// within is below for a directory.
func (fs *FS) within(ctx context.Context, dir machine.Ino, dirs map[machine.Ino]bool) (bool, error) {
	in, known := dirs[dir]
	if known {
		return in, nil
	}
	dirs[dir] = false // this ends the walk at the root, which is its own parent
	a, err := fs.attr(ctx, dir)
	if outOfReach(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	in, err = fs.within(ctx, a.Parent, dirs)
	dirs[dir] = in
	return in, err
}

// outOfReach reports whether an error says that an inode is gone, or outside of what the mount may see.
func outOfReach(err error) bool {
	return store.ReasonOf(err) == machine.ReasonStale || store.Is(err, store.KindDenied)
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
