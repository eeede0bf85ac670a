package backend

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Snapshots is the directory of the root in which a mount has the snapshots.
const Snapshots = ".snapshots"

// Name is an entry of a directory.
type Name struct {
	*machine.Attr
	Path string
	Dir  *machine.Attr // nil for the root
}

// IsDir reports whether it is a directory.
func (n Name) IsDir() bool { return n.Type == machine.TypeDir }

// split returns the names of a path, which may end with a slash.
func split(at string) ([]string, error) {
	if at == "" {
		return nil, nil
	}
	names := strings.Split(strings.TrimSuffix(at, "/"), "/")
	for _, name := range names {
		if name == "" || name == "." || name == ".." || strings.Contains(name, "\x00") || len(name) > machine.MaxName {
			return nil, store.Errorf(store.KindInvalid, "find file", "a file cannot have the name %q", name)
		}
	}
	return names, nil
}

// about names the path in an error of the filesystem, which knows only inodes.
func about(at string, err error) error {
	if err == nil || store.ReasonOf(err) == "" {
		return err
	}
	return &store.Error{Op: "use", Kind: store.KindOf(err), Reason: store.ReasonOf(err), Resource: "/" + at, Err: err}
}

// Find returns what has a path.
func (m *Mount) Find(ctx context.Context, at string) (Name, error) {
	names, err := split(at)
	if err != nil {
		return Name{}, err
	}
	var n Name
	n.Attr, err = m.Attr(ctx, machine.Root)
	for i := 0; i < len(names) && err == nil; i++ {
		n = Name{Path: path.Join(n.Path, names[i]), Dir: n.Attr}
		n.Attr, err = m.Lookup(ctx, &m.user, n.Dir.Ino, names[i])
		if n.Path == Snapshots && store.ReasonOf(err) == machine.ReasonName {
			n.Attr, err = m.Attr(ctx, machine.SnapshotsOf(machine.Root))
		}
	}
	return n, about(n.Path, err)
}

// Has reports whether a path exists.
func (m *Mount) Has(ctx context.Context, at string) (bool, error) {
	_, err := m.Find(ctx, at)
	if store.ReasonOf(err) == machine.ReasonName {
		return false, nil
	}
	return err == nil, err
}

// checkSame returns an error unless a path still leads to the same inode in the same directory.
func (m *Mount) checkSame(ctx context.Context, n Name) error {
	now, err := m.Find(ctx, n.Path)
	if err != nil {
		return err
	}
	if now.Ino != n.Ino || n.Dir != nil && now.Dir.Ino != n.Dir.Ino {
		return replacedMeanwhile(n.Path)
	}
	return nil
}

// replacedError says that a path leads to another inode than it did.
type replacedError struct{ error }

func (e replacedError) Unwrap() error { return e.error }

func replacedMeanwhile(at string) error {
	return replacedError{store.Errorf(store.KindConflict, "find file", "/%s was replaced meanwhile; select it again", at)}
}

// Check returns an error unless the user has an access.
func (m *Mount) Check(ctx context.Context, n Name, want machine.Access) error {
	switch {
	case want&machine.MayWrite != 0 && (m.ReadOnly || strings.HasPrefix(n.Path+"/", Snapshots+"/")):
		return about(n.Path, &store.Error{Op: "write", Kind: store.KindDenied, Reason: machine.ReasonReadOnly})
	case m.user.UID == 0:
		return nil
	}
	return about(n.Path, m.Access(ctx, &m.user, n.Ino, want))
}

// CheckRemoval returns an error unless the user may take a name out of its directory.
func (m *Mount) CheckRemoval(ctx context.Context, n Name) error {
	uid := m.user.UID
	if n.Dir == nil || uid != 0 && n.Dir.Mode&syscall.S_ISVTX != 0 && n.UID != uid && n.Dir.UID != uid {
		return about(n.Path, &store.Error{Op: "remove", Kind: store.KindDenied, Reason: machine.ReasonOwner})
	}
	return m.Check(ctx, Name{Attr: n.Dir, Path: n.Path}, machine.MayWrite|machine.MayExec)
}

// List calls visit for each entry of a directory.
func (m *Mount) List(ctx context.Context, dir Name, visit func(Name) error) error {
	if err := m.Check(ctx, dir, machine.MayRead|machine.MayExec); err != nil {
		return err
	}
	var after uint64
	for {
		page, err := m.Entries(ctx, dir.Ino, after, 512, true)
		if err != nil {
			return about(dir.Path, err)
		}
		for _, e := range page.List {
			after = e.Cookie
			at := path.Join(dir.Path, e.Name)
			attr, err := m.attrOf(ctx, dir.Ino, e)
			if store.ReasonOf(err) == machine.ReasonName { // removed since it was listed
				continue
			}
			if err != nil {
				return about(at, err)
			}
			if err := visit(Name{attr, at, dir.Attr}); err != nil {
				return err
			}
		}
		if page.End {
			return nil
		}
	}
}

// attrOf returns the attributes of an entry. A listing omits them while another mount has a write
// delegation for the inode; asking for them recalls it.
func (m *Mount) attrOf(ctx context.Context, dir machine.Ino, e machine.Entry) (*machine.Attr, error) {
	if e.Attr != nil {
		return e.Attr, nil
	}
	return m.Lookup(ctx, &m.user, dir, e.Name)
}

// Walk calls visit for a name and all below it, directories before their entries.
func (m *Mount) Walk(ctx context.Context, n Name, visit func(Name) error) error {
	err := visit(n)
	if err != nil || !n.IsDir() {
		return err
	}
	err = m.List(ctx, n, func(child Name) error { return m.Walk(ctx, child, visit) })
	if store.ReasonOf(err) == machine.ReasonStale && store.ReasonOf(m.checkSame(ctx, n)) == machine.ReasonName {
		return nil // removed meanwhile, so it was empty
	}
	return err
}

// Move renames atomically into an existing directory, and returns the new name. It never replaces anything.
func (m *Mount) Move(ctx context.Context, n Name, to string) (Name, error) {
	above, name := path.Split(strings.TrimSuffix(to, "/"))
	dir, err := m.Find(ctx, above)
	if err != nil {
		return Name{}, err
	}
	if err := m.checkSame(ctx, n); err != nil {
		return Name{}, err
	}
	_, err = m.Rename(ctx, &machine.Rename{Caller: m.user, Dir: n.Dir.Ino, Name: path.Base(n.Path), ToDir: dir.Ino, ToName: name, NoReplace: true})
	return Name{n.Attr, above + name, dir.Attr}, about(to, err)
}

// Delete removes a file or an empty directory, if its path still leads through the same directory. If
// the path is gone, the error is [machine.ReasonName]. To the trash, all deletions of a mount are one removal.
func (m *Mount) Delete(ctx context.Context, n Name) error {
	now, err := m.Find(ctx, n.Path)
	if err != nil {
		return err
	}
	if now.Dir.Ino != n.Dir.Ino {
		return replacedMeanwhile(path.Dir(n.Path))
	}
	m.remover.Listed = 1
	m.remover.Step = max(m.remover.Step, m.remover.Listed) + 1
	_, err = m.Remove(ctx, &machine.Remove{Caller: m.user, Dir: n.Dir.Ino, Name: path.Base(n.Path), Directory: n.IsDir(), Remover: m.remover})
	return about(n.Path, err)
}

// DeleteAll deletes the names of a [Mount.Walk], and counts them. It skips names that are gone,
// and keeps directories that have new entries.
func (m *Mount) DeleteAll(ctx context.Context, names []Name) (deleted, kept int, _ error) {
	for _, n := range slices.Backward(names) {
		switch err := m.Delete(ctx, n); {
		case err == nil:
			deleted++
		case store.ReasonOf(err) == machine.ReasonNotEmpty:
			kept++
		case store.ReasonOf(err) == machine.ReasonName, errors.As(err, new(replacedError)):
			continue
		default:
			return deleted, kept, err
		}
	}
	return deleted, kept, nil
}

func unlessGone(err error) error {
	if store.ReasonOf(err) == machine.ReasonName {
		return nil
	}
	return err
}
