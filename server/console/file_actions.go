package console

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/fileapi/backup"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
)

const (
	// maxNames bounds what one action deletes, copies or restores in a filesystem. Each runs in one
	// request, so that a copy appears whole and the trash can undo a deletion as one.
	maxNames = 10_000
	treeTime = 30 * time.Minute
)

var errTooManyNames = invalid("The selection has more than %s files and folders. Select less, or use a mount or the command line.", ui.Count(maxNames))

// walkFiles returns the names at and below keys, directories before their entries.
func (v *visit) walkFiles(keys []string, limit int, tooMany error) (names []backend.Name, _ error) {
	for _, key := range keys {
		top, err := v.findFile(key)
		if err != nil {
			return nil, err
		}
		if keyOf(top) != key {
			return nil, conflict("/%s is no longer what was selected. Go back to the folder and select again.", top.Path)
		}
		err = v.mounted.Walk(v.ctx, top, func(n backend.Name) error {
			names = append(names, n)
			return when(len(names) > limit, tooMany)
		})
		if err != nil {
			return nil, err
		}
	}
	return names, nil
}

// checkFree returns an error unless the user can create a key, and the missing folders above it.
func (v *visit) checkFree(key string) error {
	m, err := v.mount()
	if err != nil {
		return err
	}
	taken, err := m.Has(v.ctx, key)
	if taken {
		return exists("/" + key)
	}
	for err == nil && !taken {
		key, _ = splitKey(key)
		taken, err = m.Has(v.ctx, key)
	}
	if err != nil {
		return err
	}
	dir, err := m.Find(v.ctx, key)
	if err != nil {
		return err
	}
	return m.Check(v.ctx, dir, machine.MayWrite|machine.MayExec)
}

// makeFolder creates a folder durably, unless it exists.
func (v *visit) makeFolder(key string) error {
	_, err := v.mounted.MakeDirs(v.ctx, key)
	return cmp.Or(err, v.mounted.Sync(v.ctx))
}

func createDirectory(v *visit) (*action, error) {
	_, err := v.filesystem()
	parent := v.query("prefix")
	return &action{title: "Create a folder", back: v.toFolderOf(parent), fields: []ui.Field{needed("name", "Name", "")}, plan: func(in *input) step {
		key := parent + strings.Trim(in.required("name"), "/") + "/"
		return step{
			done: "Created the folder.", next: to(v.toFolderOf(key).URL),
			check: func() error { return v.checkFree(key) }, run: func() error { return v.makeFolder(key) },
		}
	}}, err
}

func deleteFiles(v *visit, s selection) (*action, error) {
	var names []backend.Name
	check := func() (err error) {
		names, err = v.walkFiles(s.keys(), maxNames, errTooManyNames)
		for i := 0; i < len(names) && err == nil; i++ {
			err = v.mounted.CheckRemoval(v.ctx, names[i])
		}
		return err
	}
	run := func() error {
		for i, n := range slices.Backward(names) {
			if err := v.mounted.Delete(v.ctx, n); err != nil {
				return after("Deleted "+ui.Count(len(names)-1-i)+" of "+ui.Counted(len(names), "name"), err)
			}
		}
		return v.mounted.Sync(v.ctx)
	}
	return &action{
		title: "Delete", loss: "The selected files and folders are deleted, with all that is in them. They can be restored only from a snapshot, or if the trash is on.",
		plan: fixed(step{done: "Deleted " + s.String() + ".", timeout: treeTime, check: check, run: run}),
	}, nil
}

func renameFile(v *visit, s selection) (*action, error) {
	name, err := s.nameField()
	return &action{title: "Rename", fields: []ui.Field{name}, plan: func(in *input) step {
		return v.eachFile(s, s.renamed(in), "Renamed", v.fileMove)
	}}, err
}

func moveFiles(v *visit, s selection) (*action, error) {
	return &action{title: "Move", intro: ui.P("If a name is taken there, nothing is moved."), fields: []ui.Field{folderField(s.folder)}, plan: func(in *input) step {
		return v.eachFile(s, s.moved(in), "Moved", v.fileMove)
	}}, nil
}

func copyFiles(v *visit, s selection) (*action, error) {
	_, folder := inSnapshot(s.folder)
	intro := ui.P("Copies keep their owners and permissions, and share the data of the originals. If a name is taken there, nothing is copied.")
	return &action{title: "Copy", intro: intro, fields: []ui.Field{folderField(folder)}, plan: func(in *input) step {
		r := s.moved(in)
		return v.eachFile(s, r, "Copied", v.fileCopy).needing(func() error { return v.checkCopies(s, r.to) })
	}}, nil
}

// eachFile chains a step for each selected key, and leads to the destination.
func (v *visit) eachFile(s selection, r renaming, verb string, one func(from, to string) step) step {
	folder, _ := splitKey(r.of(s.keys()[0]))
	steps := []step{{run: func() error { return v.makeFolder(folder) }}}
	for _, key := range s.keys() {
		x := one(key, r.of(key))
		x.done = verb + " the selection up to " + key + "."
		steps = append(steps, x.needing(func() error {
			if s.contains(r.of(key)) {
				return errOntoItself
			}
			return v.checkFree(r.of(key))
		}))
	}
	whole := chain(steps...)
	whole.done = verb + " " + s.String() + "."
	whole.next = to(v.toFolderOf(folder).URL)
	whole.timeout = treeTime
	return whole
}

func (v *visit) fileMove(from, to string) step {
	var moving backend.Name
	move := func(to string) (err error) {
		moving, err = v.mounted.Move(v.ctx, moving, to)
		return cmp.Or(err, v.mounted.Sync(v.ctx))
	}
	return step{
		check: func() error {
			n, err := v.findFile(from)
			if err != nil {
				return err
			}
			if n.IsDir() && path.Dir(n.Path) != path.Dir(path.Clean(to)) { // its entry .. changes
				err = v.mounted.Check(v.ctx, n, machine.MayWrite)
			}
			return cmp.Or(err, v.mounted.CheckRemoval(v.ctx, n))
		},
		run: func() (err error) {
			moving, err = v.findFile(from)
			if err != nil {
				return err
			}
			return move(to)
		},
		undo: func() error { return move(from) },
	}
}

func (v *visit) fileCopy(from, to string) step {
	return step{run: func() error {
		n, err := v.findFile(from)
		if err != nil {
			return err
		}
		err = backup.CloneInode(v.ctx, v.mounted.FS, n.Ino, to, &backup.Progress{})
		if errors.Is(err, io.ErrUnexpectedEOF) {
			return conflict("A file became shorter while /%s was copied. Try again, or copy from a snapshot.", n.Path)
		}
		return err
	}}
}

// clonable returns the names at and below the selection, if the user can copy them.
func (v *visit) clonable(s selection) ([]backend.Name, error) {
	m, err := v.mount()
	if err != nil {
		return nil, err
	}
	if m.Squash || m.ReadOnly {
		return nil, &refusal{http.StatusForbidden, "Copies keep their owners, so they need " + efs + "ClientWrite and " + efs + "ClientRootAccess."}
	}
	return v.walkFiles(s.keys(), maxNames, errTooManyNames)
}

// checkCopies returns an error unless the user can copy the selection, and it fits into a folder.
func (v *visit) checkCopies(s selection, folder string) error {
	names, err := v.clonable(s)
	if err != nil {
		return err
	}
	need := demand{BriefItems: 1} // the directory in which a copy is built
	counted := map[machine.Ino]bool{}
	for _, n := range names {
		if !counted[n.Ino] {
			need.add(demand{Bytes: int64(n.Mapped), Items: 1})
		}
		counted[n.Ino] = true
	}
	room, err := v.inspector().RoomInDirectory(v.ctx, v.part("fs"), machine.Root, folder)
	return cmp.Or(err, need.checkAgainst(room))
}
