package catalog

import (
	"context"
	"path"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Restore puts back what was last removed at a path, with the directories above it that were
// removed too. With a directory comes all that was removed from it, of each name the newest.
// A name that has been taken since is [store.KindExists]. It returns how much was restored.
func (c *Catalog) Restore(ctx context.Context, f *Filesystem, name string) (int, error) {
	all, err := c.Trash(ctx, f)
	if err != nil {
		return 0, err
	}
	r := restoring{rows: c.Rows(f), below: map[machine.Ino][]*Removed{}, dirs: map[machine.Ino]*Removed{}}
	var wanted *Removed
	for i := len(all) - 1; i >= 0; i-- { // the newest first
		x := &all[i]
		r.below[x.Dir] = append(r.below[x.Dir], x)
		if x.Attr.Type == machine.TypeDir {
			r.dirs[x.Attr.Ino] = x
		}
		if wanted == nil && x.Path == path.Join("/", name) {
			wanted = x
		}
	}
	if wanted == nil {
		return 0, &store.Error{Op: "restore", Kind: store.KindNotFound, Resource: name, Hint: "`cairn fs trash " + f.Name + "` lists what can be restored"}
	}
	if err := r.above(ctx, wanted.Dir); err != nil {
		return r.done, err
	}
	return r.done, r.tree(ctx, wanted)
}

// restoring is what is in the trash, by the directory in which it was.
type restoring struct {
	rows  *machine.Client
	below map[machine.Ino][]*Removed
	dirs  map[machine.Ino]*Removed
	done  int
}

// above restores a directory if it was removed, and those above it.
func (r *restoring) above(ctx context.Context, dir machine.Ino) error {
	x := r.dirs[dir]
	if x == nil {
		return nil
	}
	if err := r.above(ctx, x.Dir); err != nil {
		return err
	}
	return r.one(ctx, x)
}

// tree restores something with all below it.
func (r *restoring) tree(ctx context.Context, x *Removed) error {
	if err := r.one(ctx, x); err != nil {
		return err
	}
	for _, x := range r.below[x.Attr.Ino] {
		if err := r.tree(ctx, x); err != nil && !store.Is(err, store.KindExists) {
			return err
		}
	}
	return nil
}

func (r *restoring) one(ctx context.Context, x *Removed) error {
	err := machine.Insist(ctx, func() error {
		return r.rows.Restore(ctx, &machine.Restore{Removed: x.Removed, Ino: x.Attr.Ino})
	})
	if err == nil {
		r.done++
	}
	return err
}
