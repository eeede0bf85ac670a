package backup

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// Clone copies the file or tree that a snapshot has at src to the new name dst of the same
// filesystem. It keeps what a backup keeps, and shares the data. Symbolic links are not followed.
//
// The copy is built in a directory .clone-… beside dst and then renamed, so dst is whole or not
// there, and durable on return. An interruption or a crash may leave that directory.
func Clone(ctx context.Context, fs *mount.FS, snapshot, src, dst string, p *Progress) error {
	src = path.Clean("/" + src)
	from, err := snapshotRoot(ctx, fs, snapshot)
	if err == nil {
		from, err = resolve(ctx, fs, from.Ino, src)
	}
	if err != nil {
		return err
	}
	dst = path.Clean("/" + dst)
	if _, err := resolve(ctx, fs, machine.Root, dst); err == nil {
		return &store.Error{Op: "clone to", Kind: store.KindExists, Resource: fmt.Sprintf("%q", dst), Hint: "give the path of the copy itself, which must not exist yet"}
	} else if !store.Is(err, store.KindNotFound) {
		return err
	}
	_, err = CloneAll(ctx, fs, []Source{{from.Ino, path.Base(dst)}}, path.Dir(dst), p)
	return err
}

// Source is a file or tree to copy, with the name of its copy.
type Source struct {
	Ino  machine.Ino
	Name string
}

// CloneAll is [Clone] for any files and trees. No copy appears in the directory before all are built. It
// returns how many have appeared. Outside a snapshot, the copies are not of one instant, and the
// directory must not be below a source.
func CloneAll(ctx context.Context, fs *mount.FS, sources []Source, directory string, p *Progress) (appeared int, _ error) {
	directory = path.Clean("/" + directory)
	dir, err := resolve(ctx, fs, machine.Root, directory)
	if err != nil {
		return 0, err
	}
	err = staged(ctx, fs, dir.Ino, directory, func(stage machine.Ino, _ string) error {
		if err := copyTrees(ctx, fs, fs, sources, stage, p); err != nil {
			return err
		}
		for _, s := range sources {
			if _, err := fs.Rename(ctx, &machine.Rename{Dir: stage, Name: s.Name, ToDir: dir.Ino, ToName: s.Name, NoReplace: true}); err != nil {
				return err
			}
			appeared++
		}
		return nil
	})
	return appeared, err
}

// staged calls build with a new directory .clone-… in dir, whose path is at. It then removes the directory
// with what is left in it.
func staged(ctx context.Context, fs *mount.FS, dir machine.Ino, at string, build func(stage machine.Ino, at string) error) error {
	name := machine.ScratchPrefix + rand.Text()[:10]
	stage, err := fs.Make(ctx, &machine.Make{Dir: dir, Name: name, Type: machine.TypeDir, Mode: private})
	if err != nil {
		return err
	}
	// The copy is to have the ACLs of its original, not those of its new place.
	if _, err = fs.SetXattr(ctx, &machine.SetXattr{Ino: stage.Ino, Name: "system.posix_acl_default", Remove: true}); err == nil {
		err = build(stage.Ino, path.Join(at, name))
	}
	if left := discard(ctx, fs, dir, name); left != nil {
		return fmt.Errorf("%w; remove the leftover %q", cmp.Or(err, left), path.Join(at, name))
	}
	return cmp.Or(err, fs.Sync(ctx))
}

// discard removes an unfinished copy with all below it, if it exists. No restore brings it back.
func discard(ctx context.Context, fs *mount.FS, dir machine.Ino, name string) error {
	a, err := lookup(ctx, fs, dir, name)
	if err != nil || a == nil {
		return err
	}
	err = eachEntry(ctx, fs, Name{Path: name, Attr: a}, func(x Name) error { return discard(ctx, fs, a.Ino, path.Base(x.Path)) })
	if err != nil {
		return err
	}
	temporary := machine.Remover{Process: uint32(os.Getpid()), Creates: true}
	_, err = fs.Remove(ctx, &machine.Remove{Dir: dir, Name: name, Directory: a.Type == machine.TypeDir, Remover: temporary})
	return err
}

// Copy copies what a snapshot of one filesystem has at src to a new name in the root of
// another, durably. If both are the same [mount.FS], it shares the data as [Clone] does.
func Copy(ctx context.Context, source *mount.FS, snapshot, src string, fs *mount.FS, name string, p *Progress) error {
	from, err := snapshotRoot(ctx, source, snapshot)
	if err == nil {
		from, err = resolve(ctx, source, from.Ino, path.Clean("/"+src))
	}
	if err != nil {
		return err
	}
	return copyTrees(ctx, source, fs, []Source{{from.Ino, name}}, machine.Root, p)
}

// resolve returns what is at a clean path below a directory.
func resolve(ctx context.Context, fs *mount.FS, dir machine.Ino, at string) (*machine.Attr, error) {
	for name := range strings.FieldsFuncSeq(at, func(r rune) bool { return r == '/' }) {
		a, err := fs.Lookup(ctx, &machine.Caller{}, dir, name)
		if err != nil {
			return nil, fmt.Errorf("find %q: %w", at, err)
		}
		dir = a.Ino
	}
	return fs.Attr(ctx, dir)
}

// copyTrees copies into a directory, durably, and by reference within one filesystem.
func copyTrees(ctx context.Context, source, fs *mount.FS, trees []Source, dir machine.Ino, p *Progress) error {
	w, to := newCopier(source, fs, dir, p)
	defer to.abandon()
	for _, tree := range trees {
		a, err := source.Attr(ctx, tree.Ino)
		if err != nil {
			return err
		}
		if err := w.walk(ctx, nil, tree.Name, a); err != nil {
			return err
		}
	}
	return fs.Sync(ctx)
}

// newCopier returns a walker of source that feeds a builder in a directory of fs.
func newCopier(source, fs *mount.FS, dir machine.Ino, p *Progress) (*walker, *builder) {
	to := newBuilder(fs, dir, &record{attr: machine.Attr{Type: machine.TypeDir}})
	w := newWalker(source, func(ctx context.Context, r *record) error {
		p.count(r)
		return to.apply(ctx, r)
	})
	w.contents = func(ctx context.Context, f mount.File, a *machine.Attr) error {
		if source != fs || a.Mapped <= machine.MaxInline { // so little goes with the command that makes the file
			return w.read(ctx, f, a)
		}
		err := share(ctx, f, to.top(), a.Size)
		if store.ReasonOf(err) == machine.ReasonSupport { // too scattered
			return w.read(ctx, f, a)
		}
		p.Bytes.Add(a.Mapped)
		return err
	}
	return w, to
}

// share has a new file refer to all data of another.
func share(ctx context.Context, from mount.File, to *unfinished, size uint64) error {
	for to.size < size {
		n, err := from.Copy(ctx, to.file, int64(to.size), int64(to.size), int64(size-to.size))
		if err != nil {
			return err
		}
		if n == 0 {
			return io.ErrUnexpectedEOF
		}
		to.size += uint64(n)
	}
	return nil
}
