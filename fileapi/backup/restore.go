package backup

import (
	"context"
	"fmt"
	"path"
	"strconv"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// Name is a path at the destination of a [Restore], with what the snapshot has for it.
type Name struct {
	Path string
	Attr *machine.Attr
}

// Restore is a plan to bring a path back from a snapshot, by cloning the names that are missing.
// It replaces and removes nothing.
type Restore struct {
	Names []Name // that are missing, directories before their contents
	Taken []Name // that exist and differ from the snapshot

	fs     *mount.FS
	home   Name                        // the existing directory in which the copies are built
	grafts []graft                     // the tops of the missing trees
	kept   map[machine.Ino]machine.Ino // unchanged files with several names, from the snapshot's number to the present one
}

// graft is a chain of missing names in an existing directory. The last one is copied with all below it.
type graft struct {
	dir   machine.Ino
	chain []Name
}

// PlanRestore compares src in a snapshot with dst. If dst is src, it may exist, and its missing parent directories
// are restored too. Any other dst must be a new name in an existing directory.
func PlanRestore(ctx context.Context, fs *mount.FS, snapshot, src, dst string) (*Restore, error) {
	src = path.Clean("/" + src)
	dst = path.Clean("/" + dst)
	root, err := snapshotRoot(ctx, fs, snapshot)
	if err != nil {
		return nil, err
	}
	from, err := resolve(ctx, fs, root.Ino, src)
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", snapshot, err)
	}
	r := &Restore{fs: fs, kept: map[machine.Ino]machine.Ino{}}
	present, err := resolve(ctx, fs, machine.Root, dst)
	switch {
	case store.Is(err, store.KindNotFound):
		return r, r.planMissing(ctx, root, Name{dst, from}, dst == src)
	case err != nil:
		return nil, err
	case dst != src || from.Type != machine.TypeDir || present.Type != machine.TypeDir:
		return nil, &store.Error{Op: "restore to", Kind: store.KindExists, Resource: fmt.Sprintf("%q", dst), Hint: "rename what has the name now, or give --to with a path that does not exist"}
	}
	r.home = Name{dst, present}
	return r, r.merge(ctx, Name{dst, from}, present.Ino)
}

// planMissing plans a destination that does not exist.
func (r *Restore) planMissing(ctx context.Context, root *machine.Attr, top Name, withParents bool) error {
	chain := []Name{top}
	for {
		at := path.Dir(chain[0].Path)
		dir, err := resolve(ctx, r.fs, machine.Root, at)
		if err == nil {
			r.home = Name{at, dir}
			return r.add(ctx, graft{dir.Ino, chain})
		}
		if !withParents || !store.Is(err, store.KindNotFound) {
			return err
		}
		dir, err = resolve(ctx, r.fs, root.Ino, at)
		if err != nil {
			return err
		}
		chain = append([]Name{{at, dir}}, chain...)
	}
}

// merge compares a directory of the snapshot with the one that has its path now.
func (r *Restore) merge(ctx context.Context, from Name, dir machine.Ino) error {
	return r.eachEntry(ctx, from, func(x Name) error {
		present, err := r.fs.Lookup(ctx, &machine.Caller{}, dir, path.Base(x.Path))
		switch {
		case store.ReasonOf(err) == machine.ReasonName:
			return r.add(ctx, graft{dir, []Name{x}})
		case err != nil:
			return err
		case x.Attr.Type == machine.TypeDir && present.Type == machine.TypeDir:
			return r.merge(ctx, x, present.Ino)
		case !unchanged(x.Attr, present):
			r.Taken = append(r.Taken, x)
		case linked(x.Attr):
			r.kept[x.Attr.Ino] = present.Ino
		}
		return nil
	})
}

// unchanged compares as rsync does, so that it also recognizes the copies of an earlier restore.
func unchanged(was, is *machine.Attr) bool {
	return was.Type == is.Type && was.Size == is.Size && was.Mtime == is.Mtime && was.Target == is.Target &&
		was.Mode == is.Mode && was.UID == is.UID && was.GID == is.GID && was.Device == is.Device
}

func (r *Restore) add(ctx context.Context, g graft) error {
	r.grafts = append(r.grafts, g)
	last := len(g.chain) - 1
	r.Names = append(r.Names, g.chain[:last]...)
	return r.list(ctx, g.chain[last])
}

// list adds a name and all below it to Names.
func (r *Restore) list(ctx context.Context, x Name) error {
	r.Names = append(r.Names, x)
	return r.eachEntry(ctx, x, func(x Name) error { return r.list(ctx, x) })
}

func (r *Restore) eachEntry(ctx context.Context, dir Name, visit func(Name) error) error {
	for after, more := uint64(0), dir.Attr.Type == machine.TypeDir; more; {
		page, err := r.fs.Entries(ctx, dir.Attr.Ino, after, pageSize, true)
		if err != nil {
			return fmt.Errorf("list %q: %w", dir.Path, err)
		}
		for _, e := range page.List {
			if err := visit(Name{path.Join(dir.Path, e.Name), e.Attr}); err != nil {
				return err
			}
			after = e.Cookie
		}
		more = !page.End
	}
	return nil
}

// Run carries out the plan, durably. Like [Clone], it builds the copies in a directory .clone-… and then renames
// each missing tree into its place. After an error or a crash that directory may be left, and a new plan has the rest.
func (r *Restore) Run(ctx context.Context, p *Progress) error {
	if len(r.grafts) == 0 {
		return nil
	}
	return staged(ctx, r.fs, r.home.Attr.Ino, r.home.Path, func(stage machine.Ino) error {
		if err := r.build(ctx, stage, p); err != nil {
			return err
		}
		for i, g := range r.grafts {
			x := &machine.Rename{Dir: stage, Name: strconv.Itoa(i), ToDir: g.dir, ToName: path.Base(g.chain[0].Path), NoReplace: true}
			if _, err := r.fs.Rename(ctx, x); err != nil {
				return fmt.Errorf("restore %q: %w", g.chain[0].Path, err)
			}
		}
		return nil
	})
}

// build copies each graft into the stage, under its index. One walker copies all, so that hard links between them hold.
func (r *Restore) build(ctx context.Context, stage machine.Ino, p *Progress) error {
	w, to := newCopier(r.fs, r.fs, stage, p)
	defer to.abandon()
	for past, present := range r.kept {
		w.seen[past] = true
		to.links[past] = present
	}
	for i, g := range r.grafts {
		if err := copyChain(ctx, w, strconv.Itoa(i), g.chain); err != nil {
			return fmt.Errorf("restore %q: %w", g.chain[0].Path, err)
		}
	}
	return r.fs.Sync(ctx)
}

func copyChain(ctx context.Context, w *walker, name string, chain []Name) error {
	if len(chain) == 1 {
		return w.walk(ctx, nil, name, chain[0].Attr)
	}
	if err := w.inode(ctx, name, chain[0].Attr); err != nil {
		return err
	}
	if err := copyChain(ctx, w, path.Base(chain[1].Path), chain[1:]); err != nil {
		return err
	}
	return w.emit(ctx, &record{kind: kindEnd})
}
