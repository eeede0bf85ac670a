package console

import (
	"cmp"
	"slices"
	"strings"
	"time"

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
	var deleted, kept int
	progress := func() string { return "Deleted " + ui.Count(deleted) + " of " + ui.Counted(len(names), "name") }
	run := func() (err error) {
		deleted, kept, err = v.mounted.DeleteAll(v.ctx, names)
		if err != nil {
			return after(progress(), err)
		}
		return v.mounted.Sync(v.ctx)
	}
	summary := func() string {
		if kept > 0 {
			return progress() + ". Kept " + ui.Counted(kept, "folder") + " with files that were added meanwhile."
		}
		if deleted < len(names) {
			return progress() + ". Someone else moved or deleted the rest meanwhile."
		}
		return "Deleted " + s.String() + "."
	}
	return &action{
		title: "Delete", loss: "The selected files and folders are deleted, with all that is in them. They can be restored only from a snapshot, or if the trash is on.",
		plan: fixed(step{summary: summary, timeout: treeTime, check: check, run: run}),
	}, nil
}

// placing runs steps that bring the selection to its new keys, which must be free. It leads to the destination.
func (v *visit) placing(s selection, r renaming, verb string, steps ...step) step {
	folder, _ := splitKey(r.of(s.keys()[0]))
	prepare := step{
		check: func() error {
			for _, key := range s.keys() {
				if s.contains(r.of(key)) {
					return errOntoItself
				}
				if err := v.checkFree(r.of(key)); err != nil {
					return err
				}
			}
			return nil
		},
		run: func() error { return v.makeFolder(folder) },
	}
	whole := chain(slices.Insert(steps, 0, prepare)...)
	whole.done = verb + " " + s.String() + "."
	whole.next = to(v.toFolderOf(folder).URL)
	whole.timeout = treeTime
	return whole
}
