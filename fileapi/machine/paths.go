package machine

import (
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// ListPaths asks for what is below a directory, at any depth, in the byte order of paths. A
// directory's path ends in "/", so that a comes as a/, behind a-b and before a0, with all that
// is in it. Listed are files, and directories that are there for themselves. Paths that are no
// UTF-8 or longer than MaxPath are left out, and links and devices too.
type ListPaths struct {
	By
	Dir    Ino
	From   string // paths before this one are left out
	Prefix string // and those that do not begin so
	// Delimiter rolls up the paths that have it behind the prefix: all that are the same up to
	// there become one group.
	Delimiter string
	Max       uint32 // 1 to MaxPage
}

// Listed is a file or directory of a listing, or a group, which has a Path only.
type Listed struct {
	Path  string
	Group bool
	State
	Size  uint64
	Mtime int64
	Tag   string
}

// Paths are a page of a listing.
type Paths struct {
	List []Listed
	Next string // where to go on; empty: there is no more
}

func (l *Paths) wire(c *wire.Coder) {
	wire.List(c, &l.List, MaxPage, func(x *Listed) {
		c.Str(&x.Path, MaxPath)
		c.Bool(&x.Group)
		x.State.wire(c)
		wire.Uvarint(c, &x.Size)
		wire.U64(c, &x.Mtime)
		c.Str(&x.Tag, MaxTag)
	})
	c.Str(&l.Next, maxText)
}

type askPaths struct{ ListPaths }

func (x *askPaths) wire(c *wire.Coder) {
	x.By.wire(c)
	wire.Uvarint(c, &x.Dir)
	for _, s := range []*string{&x.From, &x.Prefix, &x.Delimiter} {
		c.Str(s, maxText)
	}
	wire.Upto(c, &x.Max, MaxPage)
}

func (x *askPaths) read(v view) (wirer, error) {
	w := &walker{view: v, ListPaths: &x.ListPaths, who: x.user(), from: max(x.From, x.Prefix), end: Behind(x.Prefix)}
	d, err := v.inode(x.Dir)
	if err == nil {
		err = d.directory()
	}
	if err == nil {
		_, err = w.dir(d, "")
	}
	return &w.out, err
}

// Behind returns the first string behind all that begin with prefix; empty: there is none.
func Behind(prefix string) string {
	for i := len(prefix) - 1; i >= 0; i-- {
		if prefix[i] != 0xFF {
			return prefix[:i] + string([]byte{prefix[i] + 1})
		}
	}
	return ""
}

// walker is a listing at work.
type walker struct {
	view
	*ListPaths
	who  *Caller
	from string // what is before this was listed, or is not wanted
	end  string // nor what is from here on; empty: there is no end
	out  Paths
	size int
	work int
}

// child is an entry of a directory that is walked.
type child struct {
	path string // of a directory with its "/"
	entryRec
}

// dir lists a directory whose path, with a "/" behind it, is given. Entries are in the order
// of their names, in which a is before a-b. So a directory waits until names come that are
// behind its path; those that wait are each the beginning of the next.
func (w *walker) dir(d *inodeRec, path string) (full bool, err error) {
	if err := w.settled(d, nobodys); err != nil {
		return true, err
	}
	switch err := w.may(w.who, d, MayRead|MayExec); {
	case store.Is(err, store.KindDenied):
		return true, refuse(store.KindDenied, ReasonAccess, "directory %q for user %d", path, w.UID)
	case err != nil:
		return true, err
	}
	first, _, _ := strings.Cut(strings.TrimPrefix(w.from, path), "/")
	if !strings.HasPrefix(w.from, path) {
		first = "" // all of the directory is wanted
	}
	waiting, err := w.begun(d.Ino, path, first)
	if err != nil {
		return true, err
	}
	next := func(before string) (bool, error) {
		for n := len(waiting) - 1; n >= 0 && (before == "" || waiting[n].path < before); n-- {
			x := waiting[n]
			waiting = waiting[:n]
			if full, err := w.visit(x); full || err != nil {
				return true, err
			}
		}
		return false, nil
	}
	err = w.walk(colEntry, d.Ino, []byte(first), func(suffix, value []byte) (bool, error) {
		x := child{path: path + string(suffix)}
		if err := decodeRow(value, &x.entryRec, "entry row"); err != nil {
			return true, err
		}
		if full, err = next(x.path); full || err != nil {
			return true, err
		}
		if path != "" && w.from >= Behind(path) { // the rest of the directory is in a group
			waiting = nil
			return true, nil
		}
		if x.typ == TypeDir {
			x.path += "/"
			waiting = append(waiting, x)
			return false, nil
		}
		full, err = w.visit(x)
		return full, err
	})
	if full || err != nil {
		return true, err
	}
	return next("")
}

// begun returns the directories that a listing from a name on finds before that name, though
// their paths are behind it.
func (w *walker) begun(d Ino, path, first string) (waiting []child, err error) {
	for i := range len(first) {
		if i == 0 || first[i] >= '/' {
			continue
		}
		e, err := w.entry(d, first[:i])
		if err != nil {
			return nil, err
		}
		if e != nil && e.typ == TypeDir {
			waiting = append(waiting, child{path + first[:i] + "/", *e})
		}
	}
	return waiting, nil
}

// visit lists an entry, and if it is a directory, all below it.
func (w *walker) visit(x child) (full bool, err error) {
	directory := x.typ == TypeDir
	switch {
	case w.end != "" && x.path >= w.end:
		return true, nil
	case w.work == stepPaths || w.size > pageBytes:
		w.out.Next = max(x.path, w.from)
		return true, nil
	}
	w.work++
	switch {
	case !directory && (x.path < w.from || x.typ != TypeFile), directory && Behind(x.path) <= w.from:
		return false, nil
	case len(x.path) > MaxPath || !utf8.ValidString(x.path):
		return false, nil
	}
	r, err := w.inode(x.ino)
	if err != nil {
		return true, err
	}
	if x.path >= w.from && (!directory || r.flags&flagImplied == 0) {
		if full := w.add(x.path, r); full {
			return true, nil
		}
	}
	if !directory || Behind(x.path) <= w.from {
		return false, nil
	}
	return w.dir(r, x.path)
}

// add lists a path, or the group that it is in.
func (w *walker) add(path string, r *inodeRec) (full bool) {
	if len(w.out.List) == int(w.Max) {
		w.out.Next = path
		return true
	}
	w.size += len(path) + 64
	if i := strings.Index(path[len(w.Prefix):], w.Delimiter); w.Delimiter != "" && i >= 0 {
		group := path[:len(w.Prefix)+i+len(w.Delimiter)]
		w.out.List = append(w.out.List, Listed{Path: group, Group: true})
		w.from = Behind(group)
		return false
	}
	x := Listed{Path: path, State: State{r.Ino, r.Data}, Mtime: r.Mtime, Tag: r.tag}
	if r.Type == TypeFile {
		x.Size = r.Size
	}
	w.out.List = append(w.out.List, x)
	return false
}
