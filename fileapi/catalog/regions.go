package catalog

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// divide gives a filesystem its regions, unless it has them or is a replica.
func (c *Catalog) divide(ctx context.Context, f *Filesystem) error {
	l, err := c.Rows(f).Layout(ctx)
	if err != nil || l.First != 0 {
		return err
	}
	if r, err := c.Rows(f).Replica(ctx); err != nil || r.Of != 0 {
		return err
	}
	return c.Rows(f).Divide(ctx)
}

// RegionOf returns the inode numbers of the region that a directory is in.
func (c *Catalog) RegionOf(ctx context.Context, f *Filesystem, path string) (start, end machine.Ino, err error) {
	dir, err := c.Directory(ctx, f, path)
	if err != nil {
		return 0, 0, err
	}
	l, err := c.Rows(f).Layout(ctx)
	start = l.Region(dir.Ino)
	return start, l.End(start), err
}

// CheckSplit reports why a range of the filesystem cannot begin at an inode number.
func (c *Catalog) CheckSplit(ctx context.Context, f *Filesystem, at machine.Ino) error {
	l, err := c.Rows(f).Layout(ctx)
	if err != nil || at != machine.Root && l.Region(at) == at {
		return err
	}
	e := &store.Error{Op: "split filesystem", Kind: store.KindInvalid, Resource: f.Name, Err: fmt.Errorf("no region begins at %016x", uint64(at))}
	e.Hint = "give the path of a directory"
	if at == machine.Root {
		e.Err = fmt.Errorf("the directory is in the root's region")
		e.Hint = "choose one that was created at cluster version 3 or later, and not in a replica"
	}
	return e
}
