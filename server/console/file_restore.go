package console

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/backup"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/console/ui"
	"github.com/cairn-storage/cairn/store"
)

// restoreFromSnapshot never replaces anything.
func restoreFromSnapshot(v *visit, s selection) (*action, error) {
	snapshot, _ := inSnapshot(s.folder)
	if snapshot == "" {
		return nil, invalid("Open a snapshot, and select there what to restore.")
	}
	where := choice("where", "Restore", "Nothing is replaced. To get back a file that was changed, restore it beside the current one.",
		option("missing", "What is missing, in its old place"), option("beside", "Everything, as NAME."+snapshot))
	return &action{title: "Restore", fields: []ui.Field{where}, plan: func(in *input) step {
		r := &snapshotRestore{visit: v, snapshot: snapshot}
		var steps []step
		for _, key := range s.keys() {
			_, from := inSnapshot(strings.TrimSuffix(key, "/"))
			steps = append(steps, r.step(from, when(in.text("where") == "beside", "/"+from+"."+snapshot)))
		}
		_, folder := inSnapshot(s.folder)
		whole := chain(steps...).needing(func() error {
			if in.text("where") == "beside" {
				return v.checkCopies(s, folder)
			}
			return failure(v.clonable(s))
		})
		if in.text("where") != "beside" { // a command fails if it skips a name
			whole.command = strings.ReplaceAll(whole.command, " &&\n", "\n")
		}
		whole.summary = r.summary
		whole.next = to(v.toFolderOf(folder).URL)
		whole.timeout = treeTime
		return whole
	}}, nil
}

// snapshotRestore adds up the restores of a selection.
type snapshotRestore struct {
	*visit
	snapshot string
	restored int
	skipped  []backup.Name
}

// step restores a key to a path, or if that is empty, in place.
func (r *snapshotRestore) step(key, to string) step {
	from := "/" + key
	plan := func() (*backup.Restore, error) {
		p, err := backup.PlanRestore(r.ctx, r.mounted.FS, r.snapshot, from, cmp.Or(to, from))
		switch {
		case !store.Is(err, store.KindExists):
			return p, err
		case to != "":
			return nil, exists(to)
		}
		return &backup.Restore{Skipped: []backup.Name{{Path: from, Reason: "the name is taken"}}}, nil
	}
	return step{
		command: sh("cairn fs restore", r.filesystemName, from, flag("--snapshot", r.snapshot), flag("--to", to)), done: "Restored the selection up to " + from + ".",
		check: func() error {
			_, err := r.Admin.RestoreFile(r.ctx, r.part("fs"), client.RestoreFileRequest{Path: from, To: to, Authorize: true})
			return cmp.Or(err, failure(plan()))
		},
		run: func() error {
			p, err := plan() // anew, because an earlier step may have restored the parent
			if err != nil {
				return err
			}
			err = p.Run(r.ctx, &backup.Progress{}, r.setQuota)
			r.restored += len(p.Names())
			r.skipped = append(r.skipped, p.Skipped...)
			return err
		},
	}
}

func (r *snapshotRestore) setQuota(ctx context.Context, dir string, quota machine.Usage) error {
	return r.Admin.UpdateFileLimits(ctx, r.part("fs"), client.FileLimitsUpdate{Path: dir, MaxBytes: &quota.Bytes, MaxInodes: &quota.Inodes})
}

func (r *snapshotRestore) summary() string {
	text := "Restored " + ui.Counted(r.restored, "item") + "."
	if len(r.skipped) > 0 {
		text += fmt.Sprintf(" Skipped %s, such as %.200s: %s.", ui.Count(len(r.skipped)), r.skipped[0].Path, r.skipped[0].Reason)
	}
	return text
}
