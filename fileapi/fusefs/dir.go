package fusefs

import (
	"context"
	"unsafe"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// The cookies of the two entries that are not stored. A cookie says where a listing
// goes on, so an open directory has no state.
const (
	cookieDot    = 1
	cookieDotDot = 2
)

// The least that an entry takes in an answer, in bytes, with a name of eight or less.
const (
	entrySize     = 32
	plusEntrySize = entrySize + int(unsafe.Sizeof(fuse.EntryOut{}))
)

// FsyncDir makes the entries of a directory durable.
func (b *bridge) FsyncDir(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	if fs, ok := b.fs.(Buffering); ok {
		return b.do(&in.InHeader, cancel, func(ctx context.Context) error { return fs.SyncDir(ctx, b.inode(in.NodeId)) })
	}
	return b.do(&in.InHeader, cancel, b.fs.Sync)
}

// ReadDir lists a directory.
func (b *bridge) ReadDir(cancel <-chan struct{}, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	page, status := b.page(cancel, in, int(in.Size)/entrySize, false)
	for i := range page {
		if !out.AddDirEntry(dirEntry(&page[i])) {
			break
		}
	}
	return status
}

// ReadDirPlus lists a directory with attributes. To the kernel each entry that has
// them is looked up.
func (b *bridge) ReadDirPlus(cancel <-chan struct{}, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	began := b.pages.begin(in.Pid)
	page, status := b.page(cancel, in, int(in.Size)/plusEntrySize, true)
	for i := range page {
		e := out.AddDirLookupEntry(dirEntry(&page[i]))
		if e == nil {
			break
		}
		a := page[i].Attr
		if a == nil {
			continue
		}
		b.enter(e, a, began)
		if b.movable(a) {
			e.NodeId = b.dirs.listed(a.Ino, place{in.NodeId, page[i].Name})
		}
	}
	return status
}

func dirEntry(e *machine.Entry) fuse.DirEntry {
	return fuse.DirEntry{Name: e.Name, Ino: uint64(e.Ino), Mode: types[e.Type], Off: e.Cookie}
}

// page returns the entries behind a cookie, at least as many as there is room for.
func (b *bridge) page(cancel <-chan struct{}, in *fuse.ReadIn, room int, attrs bool) (page []machine.Entry, _ fuse.Status) {
	if in.Offset == 0 {
		b.removers.list(threadGroup(in.Pid), b.inode(in.NodeId))
	}
	return page, b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		dots, err := b.dots(ctx, b.inode(in.NodeId), in.Offset)
		if err != nil {
			return err
		}
		l, err := b.fs.Entries(ctx, b.inode(in.NodeId), max(in.Offset, cookieDotDot), min(room+1, machine.MaxPage), attrs)
		if err == nil {
			page = append(dots, l.List...)
		}
		return err
	})
}

// dots returns "." and "..", if they are behind a cookie. They have no attributes: the
// kernel has both directories already.
func (b *bridge) dots(ctx context.Context, dir machine.Ino, after uint64) ([]machine.Entry, error) {
	if after >= cookieDotDot {
		return nil, nil
	}
	a, err := b.fs.Attr(ctx, dir)
	if err != nil {
		return nil, err
	}
	return []machine.Entry{
		{Cookie: cookieDot, Ino: dir, Type: machine.TypeDir, Name: "."},
		{Cookie: cookieDotDot, Ino: a.Parent, Type: machine.TypeDir, Name: ".."},
	}[after:], nil
}
