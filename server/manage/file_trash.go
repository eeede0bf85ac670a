package manage

import (
	"context"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/store"
)

func (h *Files) trashDays(ctx context.Context, f *catalog.Filesystem) (*int, error) {
	keep, err := h.Files.Rows(f).TrashTime(ctx)
	if err != nil {
		return nil, err
	}
	return new(int(time.Duration(keep) * time.Millisecond / (24 * time.Hour))), nil
}

// Trash lists the trash of a filesystem.
func (h *Files) Trash(c *caller.Caller, name string) ([]client.TrashEntry, error) {
	f, err := h.Ops.Open(c, name, guard.ActionMount, guard.ActionRoot)
	if err != nil {
		return nil, err
	}
	all, err := h.Files.Trash(c.Context(), f)
	if err != nil {
		return nil, err
	}
	out := []client.TrashEntry{}
	for i := range all {
		x := &all[i]
		if x.IsScratch() {
			continue
		}
		out = append(out, client.TrashEntry{ID: x.ID(), Path: x.Path, Type: x.Attr.Type.String(), Bytes: x.Attr.Mapped, Removed: x.Removed.Std()})
	}
	return out, nil
}

// EmptyTrash empties it. The key of a mount is not enough for that.
func (h *Files) EmptyTrash(c *caller.Caller, name string) error {
	f, err := h.Ops.Open(c, name, guard.ActionWrite, guard.ActionRoot, fileops.ActionUpdate)
	if err != nil {
		return err
	}
	return h.Files.EmptyTrash(c.Context(), f)
}

// Restore brings files back from the trash. A plan lists names. Another destination takes files out of
// the directories that protected them, and puts them where their owners may not write. Unless a
// partial restore will do, names that it skips are an error.
func (h *Files) Restore(c *caller.Caller, name string, q client.RestoreFileRequest, partial bool) (*client.RestoredFiles, error) {
	actions := []string{guard.ActionWrite}
	if q.DryRun || !q.At.IsZero() {
		actions = append(actions, guard.ActionMount)
	}
	if q.DryRun || q.To != "" {
		actions = append(actions, guard.ActionRoot)
	}
	f, err := h.Ops.Open(c.Reader(), name, efs+"Restore", actions...)
	if err != nil || q.Authorize {
		return &client.RestoredFiles{}, err
	}
	done, err := h.Files.Restore(c.Context(), f, catalog.RestoreOptions{Path: q.Path, ID: q.ID, To: q.To, At: q.At, DryRun: q.DryRun})
	if err != nil {
		return nil, err
	}
	out := &client.RestoredFiles{Inodes: len(done.Names), At: done.At.Std(), Skipped: restoredNames(done.Skipped), Left: done.Left}
	out.Uncertain = restoredNames(done.Uncertain)
	out.Guessed = done.Guessed
	if q.DryRun {
		out.Plan = restoredNames(done.Names)
	}
	if len(out.Skipped) > 0 && !q.DryRun && !partial {
		first := out.Skipped[0]
		return nil, &store.Error{
			Op: "restore", Kind: store.KindPrecondition, Resource: q.Path,
			Err:  fmt.Errorf("%d names were restored and %d were not, such as %q: %s", out.Inodes, len(out.Skipped), first.Path, first.Reason),
			Hint: "`cairn fs trash " + f.Name + "` lists what is still in the trash",
		}
	}
	return out, nil
}

func restoredNames(all []catalog.RestoredName) []client.RestoredName {
	var out []client.RestoredName
	for _, x := range all {
		out = append(out, client.RestoredName{Path: x.Path, Type: x.Type.String(), Bytes: x.Bytes, Reason: x.Reason, Source: x.Source})
	}
	return out
}
