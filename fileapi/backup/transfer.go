package backup

import (
	"context"
	"crypto/rand"
	"fmt"
	"path"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// Transfer fills an empty filesystem with what another, which nobody changes, has at a path. A
// directory becomes the root, and anything else the root's only entry. Like [Archive.Import] it
// keeps a marker file there until all is durable.
//
// A file whose data is [store.KindCorrupt] is reported to damaged, under each of its names. It gets
// one new name in their place, and zeroes for what is lost.
func Transfer(ctx context.Context, source *mount.FS, src string, fs *mount.FS, copied func(inodes, bytes int64), damaged func(file string, err error)) error {
	from, err := Stat(ctx, source, src)
	if err != nil {
		return err
	}
	allowed, err := rootModes(ctx, source, src)
	if err != nil {
		return err
	}
	return fill(ctx, fs, markerPrefix+rand.Text(), func(to *builder, apply func(*record) error) error {
		t := &transfer{to: to, apply: apply, copied: copied, damaged: damaged, unreadable: map[machine.Ino]error{}}
		t.walker = newWalker(source, t.emit)
		t.walker.contents = t.contents
		if from.Type == machine.TypeDir {
			root := *from
			root.Mode &= allowed
			return t.walker.walk(ctx, nil, "", &root)
		}
		root := machine.Attr{Type: machine.TypeDir, Mode: 0o755 & allowed, UID: from.UID, GID: from.GID, Atime: from.Atime, Mtime: from.Mtime}
		if err := apply(&record{kind: kindBegin, attr: root}); err != nil {
			return err
		}
		if err := t.walker.walk(ctx, nil, path.Base(src), from); err != nil {
			return err
		}
		return apply(&record{kind: kindEnd})
	})
}

// rootModes returns the mode bits that the root of a path's copy may have. If a directory above the
// path keeps anyone out, only the owner gets into the copy.
func rootModes(ctx context.Context, fs *mount.FS, at string) (uint16, error) {
	for dir := path.Clean("/" + at); dir != "/" && path.Dir(dir) != "/.snapshots"; {
		dir = path.Dir(dir)
		a, err := Stat(ctx, fs, dir)
		if err != nil || a.Mode&0o011 != 0o011 {
			return machine.ModeAll &^ 0o077, err
		}
	}
	return machine.ModeAll, nil
}

// Stat returns the attributes of what a filesystem has at a path, which may be in /.snapshots.
func Stat(ctx context.Context, fs *mount.FS, at string) (*machine.Attr, error) {
	at = path.Clean("/" + at)
	if rest, ok := strings.CutPrefix(at, "/.snapshots/"); ok {
		return resolve(ctx, fs, machine.SnapshotsOf(machine.Root), rest)
	}
	return resolve(ctx, fs, machine.Root, at)
}

// transfer passes a walker's records to a builder, and renames damaged files.
type transfer struct {
	walker     *walker
	to         *builder
	apply      func(*record) error
	copied     func(inodes, bytes int64)
	damaged    func(file string, err error)
	unreadable map[machine.Ino]error // of the source
}

func (t *transfer) contents(ctx context.Context, f mount.File, a *machine.Attr) error {
	err := t.walker.read(ctx, salvaged{f, func(err error) { t.unreadable[a.Ino] = err }}, a)
	if !store.Is(err, store.KindCorrupt) {
		return err
	}
	t.unreadable[a.Ino] = err // the rest of its extents is unknown
	return nil
}

// salvageBlock is the unit in which a failed read is narrowed down.
const salvageBlock = 4 << 10

// salvaged is a file that reads as zeroes where its data is corrupt.
type salvaged struct {
	mount.File
	lost func(error)
}

func (f salvaged) Read(ctx context.Context, p []byte, off int64) (int, error) {
	n, err := f.File.Read(ctx, p, off)
	if !store.Is(err, store.KindCorrupt) {
		return n, err
	}
	if len(p) <= salvageBlock {
		f.lost(err)
		clear(p)
		return len(p), nil
	}
	half := max(len(p)/2/salvageBlock, 1) * salvageBlock
	if n, err := f.Read(ctx, p[:half], off); err != nil || n < half {
		return n, err
	}
	n, err = f.Read(ctx, p[half:], off+int64(half))
	return half + n, err
}

func (t *transfer) emit(ctx context.Context, r *record) error {
	if why := t.unreadable[r.attr.Ino]; r.kind == kindLink && why != nil {
		t.damaged(t.to.path(r.name), why)
		return nil
	}
	if r.kind == kindBegin {
		t.copied(1, 0)
	}
	t.copied(0, int64(len(r.data)))
	in := t.to.top()
	why := t.unreadable[in.attr.Ino]
	if err := t.apply(r); err != nil || why == nil || r.kind != kindEnd {
		return err
	}
	dir := t.to.top().ino
	name := damagedName(in.name)
	t.damaged(fmt.Sprintf("%s (what is left of it is in %s)", t.to.path(in.name), name), why)
	_, err := t.to.fs.Rename(ctx, &machine.Rename{Dir: dir, Name: in.name, ToDir: dir, ToName: name, NoReplace: true})
	return err
}

// damagedName returns a name that no application opens, and that no later entry of the source has.
func damagedName(name string) string {
	suffix := ".damaged-" + rand.Text()[:8]
	return strings.ToValidUTF8(name[:min(len(name), machine.MaxName-len(suffix))], "") + suffix
}
