package admin

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func (h fileHandler) changeFilesystem(r *http.Request, f *catalog.Filesystem, q client.FilesystemUpdate) (any, error) {
	const day, most = 24 * time.Hour, machine.MaxTrash / (24 * 3600_000)
	switch {
	case q == client.FilesystemUpdate{}:
		return nil, store.Errorf(store.KindInvalid, "change filesystem", "nothing to change; set trash_days, throughput, lifecycle or backup")
	case q.TrashDays != nil && (*q.TrashDays < 0 || *q.TrashDays > most):
		return nil, store.Errorf(store.KindInvalid, "change filesystem", "trash_days must be between 0 and %d", most)
	}
	if q.Throughput != "" {
		mode, rate := wantedThroughput(q.Throughput)
		if err := h.files.SetThroughput(r.Context(), f, mode, rate, false); err != nil {
			return nil, err
		}
	}
	if q.Lifecycle != "" {
		rules, err := wantedRules(q.Lifecycle)
		if err == nil {
			err = h.files.SetLifecycle(r.Context(), f, rules)
		}
		if err != nil {
			return nil, err
		}
	}
	if q.Backup != nil {
		if err := h.files.SetBackup(r.Context(), f, *q.Backup); err != nil {
			return nil, err
		}
	}
	if q.TrashDays != nil {
		return OK{true}, h.files.SetTrash(r.Context(), f, time.Duration(*q.TrashDays)*day)
	}
	return OK{true}, nil
}

func (h fileHandler) trashDays(ctx context.Context, f *catalog.Filesystem) (*int, error) {
	keep, err := h.files.Rows(f).TrashTime(ctx)
	if err != nil {
		return nil, err
	}
	return new(int(time.Duration(keep) * time.Millisecond / (24 * time.Hour))), nil
}

func (h fileHandler) filesystemTrash(r *http.Request, f *catalog.Filesystem) (any, error) {
	all, err := h.files.Trash(r.Context(), f)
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

func (h fileHandler) emptyFilesystemTrash(r *http.Request, f *catalog.Filesystem) (any, error) {
	return OK{true}, h.files.EmptyTrash(r.Context(), f)
}

func (h fileHandler) restoreFile(r *http.Request, f *catalog.Filesystem, q client.RestoreFileRequest) (any, error) {
	if q.Authorize {
		return client.RestoredFiles{}, nil
	}
	done, err := h.files.Restore(r.Context(), f, catalog.RestoreOptions{Path: q.Path, ID: q.ID, To: q.To, At: q.At, DryRun: q.DryRun})
	if err != nil {
		return nil, err
	}
	out := client.RestoredFiles{Inodes: len(done.Names), At: done.At.Std(), Skipped: restoredNames(done.Skipped), Left: done.Left}
	out.Uncertain = restoredNames(done.Uncertain)
	out.Guessed = done.Guessed
	if q.DryRun {
		out.Plan = restoredNames(done.Names)
	}
	if len(out.Skipped) > 0 && !q.DryRun && r.URL.Query().Get("partial") != "true" {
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

// onRestoredFiles adds what the options need. A plan lists names. Another destination takes files out
// of the directories that protected them, and puts them where their owners may not write.
func onRestoredFiles(c *check, body client.RestoreFileRequest) error {
	actions := []string{efs + "Restore", efs + "ClientWrite"}
	if body.DryRun || !body.At.IsZero() {
		actions = append(actions, efs+"ClientMount")
	}
	if body.To != "" {
		actions = append(actions, efs+"ClientRootAccess")
	}
	return onFilesystem(actions...)(c)
}
