package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// pageSize is how many entries of a directory are asked for at a time.
const pageSize = 512

// walker turns a tree into records.
type walker struct {
	fs   *mount.FS
	emit func(context.Context, *record) error // must not keep the data
	// contents is called between the begin and the end of a file that has data.
	contents func(context.Context, mount.File, *machine.Attr) error
	seen     map[machine.Ino]bool // of those with several names
	buf      []byte
}

func newWalker(fs *mount.FS, emit func(context.Context, *record) error) *walker {
	w := &walker{fs: fs, emit: emit, seen: map[machine.Ino]bool{}, buf: make([]byte, maxData)}
	w.contents = w.read
	return w
}

// snapshotRoot returns the root directory as a snapshot has it.
func snapshotRoot(ctx context.Context, fs *mount.FS, snapshot string) (*machine.Attr, error) {
	return fs.Lookup(ctx, &machine.Caller{}, machine.SnapshotsOf(machine.Root), snapshot)
}

// walk emits an inode and all below it. dir has the names that lead to its directory, for errors.
func (w *walker) walk(ctx context.Context, dir []string, name string, a *machine.Attr) error {
	if w.seen[a.Ino] {
		return w.emit(ctx, &record{kind: kindLink, name: name, attr: *a})
	}
	if linked(a) {
		w.seen[a.Ino] = true
	}
	at := append(dir, name)
	if err := w.inode(ctx, name, a); err != nil {
		return fmt.Errorf("copy %q: %w", path.Join(at...), err)
	}
	if a.Type == machine.TypeDir {
		entries := w.liveEntries
		if a.Ino.Past() {
			entries = w.snapshotEntries
		}
		if err := entries(ctx, at, a.Ino); err != nil {
			return err
		}
	}
	return w.emit(ctx, &record{kind: kindEnd})
}

// list visits the entries of a directory. Only those of a snapshot have attributes.
func (w *walker) list(ctx context.Context, at []string, dir machine.Ino, visit func(machine.Entry) error) error {
	for after, more := uint64(0), true; more; {
		page, err := w.fs.Entries(ctx, dir, after, pageSize, dir.Past())
		if err != nil {
			return fmt.Errorf("list %q: %w", path.Join(at...), err)
		}
		for _, e := range page.List {
			if err := visit(e); err != nil {
				return err
			}
			after = e.Cookie
		}
		more = !page.End
	}
	return nil
}

func (w *walker) snapshotEntries(ctx context.Context, at []string, dir machine.Ino) error {
	return w.list(ctx, at, dir, func(e machine.Entry) error { return w.walk(ctx, at, e.Name, e.Attr) })
}

// liveEntries walks a directory that others may change. An entry that is renamed meanwhile keeps its old name.
func (w *walker) liveEntries(ctx context.Context, at []string, dir machine.Ino) error {
	inodes := map[string]machine.Ino{} // a name that is made again can be on two pages
	err := w.list(ctx, at, dir, func(e machine.Entry) error {
		inodes[e.Name] = e.Ino
		return nil
	})
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(inodes)) {
		a, err := w.fs.Attr(ctx, inodes[name])
		if store.ReasonOf(err) == machine.ReasonStale || err == nil && a.Links == 0 { // deleted or replaced
			a, err = lookup(ctx, w.fs, dir, name)
		}
		if err != nil {
			return err
		}
		if a == nil {
			continue
		}
		if err := w.walk(ctx, at, name, a); err != nil {
			return err
		}
	}
	return nil
}

// inode emits the begin of an inode, and its data.
func (w *walker) inode(ctx context.Context, name string, a *machine.Attr) error {
	r := &record{kind: kindBegin, name: name, attr: *a}
	if !a.Plain {
		l, err := w.fs.Xattrs(ctx, &machine.Caller{}, a.Ino)
		if err != nil {
			return err
		}
		r.xattrs = l.List
	}
	if err := w.emit(ctx, r); err != nil || a.Type != machine.TypeFile || a.Mapped == 0 {
		return err
	}
	f, err := w.fs.Open(ctx, &machine.Caller{}, a.Ino, unix.O_RDONLY)
	if err != nil {
		return err
	}
	return errors.Join(w.contents(ctx, f, a), f.Close())
}

// read emits what is no hole.
func (w *walker) read(ctx context.Context, f mount.File, a *machine.Attr) error {
	if a.Mapped == a.Size {
		return w.stretch(ctx, f, 0, int64(a.Size))
	}
	for end := int64(0); end < int64(a.Size); {
		off, err := f.Seek(ctx, end, unix.SEEK_DATA)
		if store.ReasonOf(err) == machine.ReasonEnd {
			return nil
		}
		if err == nil {
			end, err = f.Seek(ctx, off, unix.SEEK_HOLE)
		}
		if err == nil {
			err = w.stretch(ctx, f, off, min(end, int64(a.Size)))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *walker) stretch(ctx context.Context, f mount.File, off, end int64) error {
	for ; off < end; off += maxData {
		p := w.buf[:min(maxData, end-off)]
		n, err := f.Read(ctx, p, off)
		if err != nil {
			return err
		}
		if n < len(p) {
			return io.ErrUnexpectedEOF
		}
		if err := w.emit(ctx, &record{kind: kindData, off: off, data: p}); err != nil {
			return err
		}
	}
	return nil
}
