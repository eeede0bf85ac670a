package catalog

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Delete deletes a filesystem with all that is in it. One that is mounted is refused,
// [store.KindConflict] with [machine.ReasonMounted], unless forced: then its mounts fail
// from now on. When Delete returns, nobody can use the filesystem any more; its name is free
// and its space given back when [Catalog.Run], in any process, has taken its data away.
func (c *Catalog) Delete(ctx context.Context, f *Filesystem, force bool) error {
	if s, err := f.Settings(); err != nil || s.Replication != nil {
		return refusal(err, f, "it has a replica; end its replication first: `cairn fs replicate "+f.Name+" --end`")
	}
	if err := c.Rows(f).End(ctx, &machine.End{Force: force}); err != nil {
		return err
	}
	return c.mark(ctx, f)
}

// mark notes in the registry that a filesystem was ended.
func (c *Catalog) mark(ctx context.Context, f *Filesystem) error {
	for !f.Deleting {
		f.entry.State = store.NameDeleting
		n, err := c.store.UpdateName(ctx, f.entry)
		if err == nil {
			*f = *filesystemOf(n)
		}
		if lost(err) { // it was marked, its settings changed, or it is gone
			err = c.again(ctx, f)
		}
		if store.Is(err, store.KindNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// lost reports whether an entry that was to be changed is not what it was any more.
func lost(err error) bool {
	return store.Is(err, store.KindConflict) || store.Is(err, store.KindNotFound)
}

// bury takes away what is left of a filesystem that was ended, and then its entry.
func (c *Catalog) bury(ctx context.Context, f *Filesystem) error {
	_, to, _, err := c.Replicated(ctx, f)
	if err == nil && to != nil { // its replication began while it was deleted
		err = c.sever(ctx, f, to)
	}
	if err == nil {
		err = c.Rows(f).Erase(ctx)
	}
	if err != nil {
		return err
	}
	err = c.store.DeleteName(ctx, store.NameFilesystem, f.Name, f.entry.Gen)
	if lost(err) {
		return nil
	}
	if err == nil {
		c.log.Info("a deleted filesystem is gone", "name", f.Name, "id", f.ID())
	}
	return err
}
