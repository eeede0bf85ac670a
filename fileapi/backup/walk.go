package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"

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
	for after, more := uint64(0), a.Type == machine.TypeDir; more; {
		page, err := w.fs.Entries(ctx, a.Ino, after, pageSize, a.Ino.Past())
		if err != nil {
			return fmt.Errorf("list %q: %w", path.Join(at...), err)
		}
		for _, e := range page.List {
			if err := w.entry(ctx, at, a.Ino, e); err != nil {
				return err
			}
			after = e.Cookie
		}
		more = !page.End
	}
	return w.emit(ctx, &record{kind: kindEnd})
}

// entry walks an entry of a directory. Outside a snapshot, it may have changed or gone since it was listed.
func (w *walker) entry(ctx context.Context, at []string, dir machine.Ino, e machine.Entry) error {
	if dir.Past() {
		return w.walk(ctx, at, e.Name, e.Attr)
	}
	a, err := lookup(ctx, w.fs, dir, e.Name)
	if err != nil || a == nil {
		return err
	}
	return w.walk(ctx, at, e.Name, a)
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
