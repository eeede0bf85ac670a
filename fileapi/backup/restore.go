package backup

import (
	"context"
	"fmt"
	"path"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/sqlitefile"
	"github.com/cairn-storage/cairn/store"
)

// Why a name is skipped.
const (
	reasonTaken    = "the name is taken, and differs from the snapshot"
	reasonSpace    = "it exceeds a quota or the free space"
	reasonRecovery = "as a SQLite recovery file, it could undo committed transactions"
	reasonForeign  = "a SQLite recovery file of another state of it is at its destination"
)

// Name is a path at the destination of a [Restore], with what the snapshot has for it.
type Name struct {
	Path   string
	Attr   *machine.Attr
	Reason string // why it is skipped
}

// Restore is a plan to bring a path back from a snapshot, by cloning the names that are missing.
// It replaces and removes nothing.
type Restore struct {
	Skipped []Name

	fs      *mount.FS
	root    machine.Ino                 // of the snapshot
	inPlace bool                        // the destination is the source
	home    Name                        // the existing directory in which the copies are built
	grafts  []graft                     // the missing trees
	kept    map[machine.Ino]machine.Ino // unchanged files with several names, from the snapshot's number to the present one
}

// graft is a missing tree in an existing directory.
type graft struct {
	dir machine.Ino
	*node
}

// node is a missing name.
type node struct {
	Name
	entries  []*node
	recovery []*node // of a SQLite database, which is restored with them or not at all
	first    bool    // its copy is a new inode, not a further name of one
	skipped  bool
}

// visit calls f for a node and all that depends on it, except what is skipped.
func (n *node) visit(f func(*node)) {
	if n.skipped {
		return
	}
	f(n)
	for _, x := range n.recovery {
		x.visit(f)
	}
	for _, x := range n.entries {
		x.visit(f)
	}
}

// Names returns what is to be restored, or after [Restore.Run] what was; directories before their contents.
func (r *Restore) Names() (all []Name) {
	for _, g := range r.grafts {
		g.visit(func(n *node) { all = append(all, n.Name) })
	}
	return all
}

func (r *Restore) skip(x Name, reason string) {
	x.Reason = reason
	r.Skipped = append(r.Skipped, x)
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
	r := &Restore{fs: fs, root: root.Ino, inPlace: dst == src, kept: map[machine.Ino]machine.Ino{}}
	present, err := resolve(ctx, fs, machine.Root, dst)
	switch {
	case dst != src && dst == "/.snapshots":
		return nil, &store.Error{Op: "restore to", Kind: store.KindInvalid, Resource: dst, Hint: "mounts show the snapshots under that name; give --to with another path"}
	case store.Is(err, store.KindNotFound):
		return r, r.planMissing(ctx, src, Name{Path: dst, Attr: from})
	case err != nil:
		return nil, err
	case dst != src || from.Type != machine.TypeDir || present.Type != machine.TypeDir:
		return nil, &store.Error{Op: "restore to", Kind: store.KindExists, Resource: fmt.Sprintf("%q", dst), Hint: "rename what has the name now, or give --to with a path that does not exist"}
	}
	r.home = Name{Path: dst, Attr: present}
	return r, r.merge(ctx, Name{Path: dst, Attr: from}, present.Ino)
}

// planMissing plans a destination that does not exist.
func (r *Restore) planMissing(ctx context.Context, src string, top Name) error {
	n := &node{Name: top}
	if err := r.expand(ctx, n); err != nil {
		return err
	}
	if err := r.findRecoveryFiles(ctx, src, n); err != nil {
		return err
	}
	for {
		at := path.Dir(n.Path)
		dir, err := resolve(ctx, r.fs, machine.Root, at)
		if err == nil {
			r.home = Name{Path: at, Attr: dir}
			return r.add(ctx, dir.Ino, n)
		}
		if !r.inPlace || !store.Is(err, store.KindNotFound) {
			return err
		}
		dir, err = resolve(ctx, r.fs, r.root, at)
		if err != nil {
			return err
		}
		n = &node{Name: Name{Path: at, Attr: dir}, entries: []*node{n}}
	}
}

// findRecoveryFiles adds those that the snapshot has beside the file src.
func (r *Restore) findRecoveryFiles(ctx context.Context, src string, n *node) error {
	if n.Attr.Type != machine.TypeFile {
		return nil
	}
	dir, err := resolve(ctx, r.fs, r.root, path.Dir(src))
	if err != nil {
		return err
	}
	for _, suffix := range sqlitefile.Suffixes {
		a, err := lookup(ctx, r.fs, dir.Ino, path.Base(src)+suffix)
		if err != nil {
			return err
		}
		if isFile(a) {
			n.recovery = append(n.recovery, &node{Name: Name{Path: n.Path + suffix, Attr: a}})
		}
	}
	return nil
}

// merge compares a directory of the snapshot with the one that has its path now.
func (r *Restore) merge(ctx context.Context, from Name, dir machine.Ino) error {
	entries, err := r.entries(ctx, from)
	if err != nil {
		return err
	}
	for _, n := range entries {
		if err := r.mergeEntry(ctx, dir, n); err != nil {
			return err
		}
	}
	return nil
}

func (r *Restore) mergeEntry(ctx context.Context, dir machine.Ino, n *node) error {
	present, err := lookup(ctx, r.fs, dir, path.Base(n.Path))
	switch {
	case err != nil:
		return err
	case present == nil:
		if err := r.expand(ctx, n); err != nil {
			return err
		}
		return r.add(ctx, dir, n)
	case n.Attr.Type == machine.TypeDir && present.Type == machine.TypeDir:
		return r.merge(ctx, n.Name, present.Ino)
	case !unchanged(n.Attr, present):
		r.skip(n.Name, reasonTaken)
	case linked(n.Attr):
		r.kept[n.Attr.Ino] = present.Ino
	}
	for _, x := range n.recovery {
		if err := r.mergeEntry(ctx, dir, x); err != nil {
			return err
		}
	}
	return nil
}

// unchanged compares as rsync does, so that it also recognizes the copies of an earlier restore.
func unchanged(was, is *machine.Attr) bool {
	return was.Type == is.Type && was.Size == is.Size && was.Mtime == is.Mtime && was.Target == is.Target &&
		was.Mode == is.Mode && was.UID == is.UID && was.GID == is.GID && was.Device == is.Device
}

// add plans a missing tree, unless that would join a database and a recovery file of different states.
func (r *Restore) add(ctx context.Context, dir machine.Ino, n *node) error {
	if n.Attr.Type != machine.TypeFile {
		r.grafts = append(r.grafts, graft{dir, n})
		return nil
	}
	name := path.Base(n.Path)
	database, err := lookup(ctx, r.fs, dir, sqlitefile.Database(name))
	if err != nil {
		return err
	}
	if isFile(database) {
		r.skip(n.Name, reasonRecovery)
		return nil
	}
	for _, suffix := range sqlitefile.Suffixes {
		present, err := lookup(ctx, r.fs, dir, name+suffix)
		if err != nil {
			return err
		}
		if present == nil {
			continue
		}
		i := slices.IndexFunc(n.recovery, func(x *node) bool { return x.Path == n.Path+suffix })
		fits := i >= 0 && unchanged(n.recovery[i].Attr, present) || i < 0 && (!isFile(present) || present.Size == 0)
		if !fits && suffix != sqlitefile.Index {
			r.skip(n.Name, reasonForeign)
			return nil
		}
		if i >= 0 {
			n.recovery = slices.Delete(n.recovery, i, i+1)
		}
	}
	r.grafts = append(r.grafts, graft{dir, n})
	return nil
}

// expand reads all that is below a node.
func (r *Restore) expand(ctx context.Context, n *node) (err error) {
	n.entries, err = r.entries(ctx, n.Name)
	if err != nil {
		return err
	}
	for _, x := range n.entries {
		if err := r.expand(ctx, x); err != nil {
			return err
		}
	}
	return nil
}

// entries lists a directory of the snapshot, with the recovery files under their databases.
func (r *Restore) entries(ctx context.Context, dir Name) ([]*node, error) {
	var all []*node
	databases := map[string]*node{}
	err := eachEntry(ctx, r.fs, dir, func(x Name) error {
		n := &node{Name: x}
		all = append(all, n)
		if isFile(x.Attr) && sqlitefile.Database(x.Path) == "" {
			databases[x.Path] = n
		}
		return nil
	})
	var entries []*node
	for _, n := range all {
		database := databases[sqlitefile.Database(n.Path)]
		if database != nil && isFile(n.Attr) {
			database.recovery = append(database.recovery, n)
		} else {
			entries = append(entries, n)
		}
	}
	return entries, err
}

func isFile(a *machine.Attr) bool { return a != nil && a.Type == machine.TypeFile }

// lookup returns what has a name, or nil. Nothing has a name that is empty or too long.
func lookup(ctx context.Context, fs *mount.FS, dir machine.Ino, name string) (*machine.Attr, error) {
	if name == "" || len(name) > machine.MaxName {
		return nil, nil
	}
	a, err := fs.Lookup(ctx, &machine.Caller{}, dir, name)
	if store.ReasonOf(err) == machine.ReasonName {
		return nil, nil
	}
	return a, err
}

func eachEntry(ctx context.Context, fs *mount.FS, dir Name, visit func(Name) error) error {
	for after, more := uint64(0), dir.Attr.Type == machine.TypeDir; more; {
		page, err := fs.Entries(ctx, dir.Attr.Ino, after, pageSize, true)
		if err != nil {
			return fmt.Errorf("list %q: %w", dir.Path, err)
		}
		for _, e := range page.List {
			if err := visit(Name{Path: path.Join(dir.Path, e.Name), Attr: e.Attr}); err != nil {
				return err
			}
			after = e.Cookie
		}
		more = !page.End
	}
	return nil
}
