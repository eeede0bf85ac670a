package fsm

import (
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func readPaths(x *machine.AskPaths, v view) (machine.Wirer, error) {
	w := &walker{view: v, ListPaths: &x.ListPaths, who: x.User(), from: max(x.From, x.Prefix), end: machine.Behind(x.Prefix)}
	d, err := v.inode(x.Dir)
	if err == nil {
		err = d.Directory()
	}
	if err == nil {
		_, err = w.dir(d, "")
	}
	return &w.out, err
}

// walker is a listing at work.
type walker struct {
	view
	*machine.ListPaths
	who  *machine.Caller
	from string // what is before this was listed, or is not wanted
	end  string // nor what is from here on; empty: there is no end
	out  machine.Paths
	size int
	work int
}

// child is an entry of a directory that is walked.
type child struct {
	path string // of a directory with its "/"
	machine.EntryRec
}

// dir lists a directory whose path, with a "/" behind it, is given. Entries are in the order
// of their names, in which a is before a-b. So a directory waits until names come that are
// behind its path; those that wait are each the beginning of the next.
func (w *walker) dir(d *machine.InodeRec, path string) (full bool, err error) {
	if err := w.settled(d, nobodys); err != nil {
		return true, err
	}
	switch err := w.may(w.who, d, machine.MayRead|machine.MayExec); {
	case store.Is(err, store.KindDenied):
		return true, machine.Refuse(store.KindDenied, machine.ReasonAccess, "directory %q for user %d", path, w.UID)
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
	err = w.walk(machine.ColEntry, d.Ino, []byte(first), func(suffix, value []byte) (bool, error) {
		x := child{path: path + string(suffix)}
		if err := machine.DecodeRow(value, &x.EntryRec, "entry row"); err != nil {
			return true, err
		}
		if full, err = next(x.path); full || err != nil {
			return true, err
		}
		if path != "" && w.from >= machine.Behind(path) { // the rest of the directory is in a group
			waiting = nil
			return true, nil
		}
		if x.Typ == machine.TypeDir {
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
func (w *walker) begun(d machine.Ino, path, first string) (waiting []child, err error) {
	for i := range len(first) {
		if i == 0 || first[i] >= '/' {
			continue
		}
		e, err := w.entry(d, first[:i])
		if err != nil {
			return nil, err
		}
		if e != nil && e.Typ == machine.TypeDir {
			waiting = append(waiting, child{path + first[:i] + "/", *e})
		}
	}
	return waiting, nil
}

// visit lists an entry, and if it is a directory, all below it.
func (w *walker) visit(x child) (full bool, err error) {
	directory := x.Typ == machine.TypeDir
	switch {
	case w.end != "" && x.path >= w.end:
		return true, nil
	case w.work == machine.StepPaths || w.size > machine.PageBytes:
		w.out.Next = max(x.path, w.from)
		return true, nil
	}
	w.work++
	switch {
	case !directory && (x.path < w.from || x.Typ != machine.TypeFile), directory && machine.Behind(x.path) <= w.from:
		return false, nil
	case len(x.path) > machine.MaxPath || !utf8.ValidString(x.path):
		return false, nil
	}
	r, err := w.inode(x.Ino)
	if err != nil {
		return true, err
	}
	if x.path >= w.from && (!directory || r.Flags&machine.FlagImplied == 0) {
		if full := w.add(x.path, r); full {
			return true, nil
		}
	}
	if !directory || machine.Behind(x.path) <= w.from {
		return false, nil
	}
	return w.dir(r, x.path)
}

// add lists a path, or the group that it is in.
func (w *walker) add(path string, r *machine.InodeRec) (full bool) {
	if len(w.out.List) == int(w.Max) {
		w.out.Next = path
		return true
	}
	w.size += len(path) + 64
	if i := strings.Index(path[len(w.Prefix):], w.Delimiter); w.Delimiter != "" && i >= 0 {
		group := path[:len(w.Prefix)+i+len(w.Delimiter)]
		w.out.List = append(w.out.List, machine.Listed{Path: group, Group: true})
		w.from = machine.Behind(group)
		return false
	}
	x := machine.Listed{Path: path, State: machine.State{Ino: r.Ino, Data: r.Data}, Mtime: r.Mtime, Tag: r.Tag}
	if r.Type == machine.TypeFile {
		x.Size = r.Size
	}
	w.out.List = append(w.out.List, x)
	return false
}
