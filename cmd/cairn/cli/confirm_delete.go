package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// deletion is what a delete command is about to remove.
type deletion struct {
	// target selects it in the delete call. It is an ID where there is one, because a name can
	// pass to something else while the question is open.
	target   string
	contents string // what it holds, in sentences
	empty    bool   // it is known to hold nothing
}

// An inspector looks up what an argument of a delete command names.
type inspector func(ctx context.Context, api *cluster, name string) (deletion, error)

// confirmDeletion shows a user on a terminal what name holds, and fails unless the user agrees.
// It makes no call for a script, or with yes.
func (g *global) confirmDeletion(ctx context.Context, api *cluster, name string, yes bool, inspect inspector) (deletion, error) {
	if yes || !g.canAsk() {
		return deletion{target: name}, nil
	}
	d, err := inspect(ctx, api, name)
	switch {
	case exitCode(err) == exitDenied: // a policy may allow deleting and not reading
		d = deletion{target: name, contents: fmt.Sprintf("The size of %s is unknown: %v.", plain(name), err)}
	case exitCode(err) == exitNotFound: // a wildcard policy deletes in other accounts, but does not read them
		d = deletion{target: name, contents: fmt.Sprintf("The size of %s is unknown: it does not exist, or is in an account that you may not read.", plain(name))}
	case err != nil || d.empty:
		return d, err
	}
	fmt.Fprintln(g.prompts(), d.contents)
	if !g.confirm(ctx, fmt.Sprintf("Delete %s?", plain(name))) {
		return d, &store.Error{Op: "delete", Kind: store.KindCanceled, Resource: name, Hint: "nothing was changed"}
	}
	return d, nil
}

func inspectVolume(ctx context.Context, api *cluster, name string) (deletion, error) {
	v, err := api.GetVolume(ctx, name)
	if err != nil {
		return deletion{}, err
	}
	d := deletion{target: v.ID}
	data := size(uint64(v.DataBytes)) + " of data"
	if v.DataBytes == 0 { // it does not count the writes that are still in the journal
		content, err := api.GetVolumeContent(ctx, v.ID, "")
		switch {
		case err != nil || v.State == "creating":
			data = "an unknown amount of data"
		case content.Blank:
			d.empty = true
		default:
			data = "recent writes that are not counted yet"
		}
	}
	d.contents = fmt.Sprintf("Volume %s of account %s has a size of %d GiB, and holds %s.", plain(name), v.Account, v.SizeGiB, data)
	return d, nil
}

func inspectSnapshot(ctx context.Context, api *cluster, name string) (deletion, error) {
	volume, snapshot, named := strings.Cut(name, "@")
	if !named {
		volume = ""
		snapshot = name
	}
	if snapshot == "" {
		return deletion{}, &store.Error{Op: "find snapshot", Kind: store.KindInvalid, Resource: name, Hint: "add the snapshot's name after the @"}
	}
	all, err := api.ListSnapshots(ctx, volume)
	if err != nil {
		return deletion{}, err
	}
	byID := strings.HasPrefix(snapshot, "snap-")
	all = slices.DeleteFunc(all, func(s client.Snapshot) bool { return s.ID != snapshot && (byID || s.Name != snapshot) })
	if len(all) == 0 {
		return deletion{}, &store.Error{Op: "find snapshot", Kind: store.KindNotFound, Resource: name, Hint: "see `cairn volume snapshots`"}
	}
	if len(all) > 1 {
		return deletion{}, &store.Error{Op: "find snapshot", Kind: store.KindConflict, Resource: name, Hint: "several snapshots have this name; use an ID from `cairn volume snapshots`"}
	}
	s := all[0]
	data := size(uint64(s.DataBytes)) + " of data"
	if s.State == "pending" {
		data = "an unknown amount of data"
	}
	return deletion{
		target: s.ID, empty: s.DataBytes == 0 && s.State == "completed",
		contents: fmt.Sprintf("Snapshot %s of account %s has a size of %d GiB, and holds %s.", plain(name), s.Account, s.SizeGiB, data),
	}, nil
}

func inspectFilesystem(ctx context.Context, api *cluster, name string) (deletion, error) {
	f, err := api.GetFilesystem(ctx, name)
	if err != nil {
		return deletion{}, err
	}
	if f.State == "deleting" {
		return deletion{target: f.ID, empty: true}, nil
	}
	snapshots, err := api.ListFilesystemSnapshots(ctx, f.ID)
	if err != nil {
		return deletion{}, err
	}
	d := deletion{target: f.ID, empty: f.Inodes <= 1 && len(snapshots) == 0}
	d.contents = fmt.Sprintf("Filesystem %s of account %s holds %s.", plain(name), f.Account, treeSize(f.Bytes, f.Inodes))
	if len(snapshots) > 0 {
		d.contents += fmt.Sprintf(" Its snapshots (%d) are deleted with it.", len(snapshots))
	}
	if !d.empty {
		return d, nil
	}
	trash, err := api.ListTrash(ctx, f.ID)
	if len(trash) > 0 {
		d.empty = false
		d.contents += fmt.Sprintf(" The entries of its trash (%d) are deleted with it.", len(trash))
	}
	return d, err
}

func inspectFilesystemSnapshot(ctx context.Context, api *cluster, name string) (deletion, error) {
	fs, snapshot, _ := strings.Cut(name, "@")
	all, err := api.ListFilesystemSnapshots(ctx, fs)
	if err != nil {
		return deletion{}, err
	}
	i := slices.IndexFunc(all, func(s client.FilesystemSnapshot) bool { return s.Name == snapshot })
	if i < 0 {
		return deletion{}, &store.Error{Op: "find snapshot", Kind: store.KindNotFound, Resource: name, Hint: "see `cairn fs snapshots`"}
	}
	s := all[i]
	return deletion{target: name, empty: s.Inodes <= 1, contents: fmt.Sprintf("Snapshot %s holds %s.", plain(name), treeSize(s.Bytes, s.Inodes))}, nil
}
