package console

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// fileTime bounds the calls of a page of files. It outlasts the lease of a mount that has stopped answering.
const fileTime = 45 * time.Second

// mount opens the route's filesystem, until the visit ends.
func (v *visit) mount() (m *backend.Mount, err error) {
	if v.mounted == nil {
		v.mounted, err = v.console.mounts.Open(v.ctx, v.Caller, v.who.CanonicalID, v.part("fs"), v.console.cfg.Logger)
	}
	return v.mounted, err
}

func (v *visit) unmount() {
	if v.mounted != nil {
		v.mounted.Close()
		v.mounted = nil
	}
}

// findFile opens the filesystem, and returns what has a key.
func (v *visit) findFile(key string) (backend.Name, error) {
	m, err := v.mount()
	if err != nil {
		return backend.Name{}, err
	}
	return m.Find(v.ctx, key)
}

// inSnapshot splits a key below the directory of snapshots. For any other, the snapshot is "".
func inSnapshot(key string) (snapshot, rest string) {
	below, ok := strings.CutPrefix(key, backend.Snapshots+"/")
	if !ok {
		return "", key
	}
	snapshot, rest, _ = strings.Cut(below, "/")
	return snapshot, rest
}

func (v *visit) snapshotNote(key string) any {
	snapshot, _ := inSnapshot(key)
	return when(snapshot != "", ui.Note("", ui.P("This is the snapshot ", ui.Code(snapshot), ", which cannot be changed. ", link("Show the current files", v.top().URL))))
}

func keyOf(n backend.Name) string { return n.Path + when(n.IsDir() && n.Path != "", "/") }

func ownerOf(n backend.Name) string {
	return fmt.Sprintf("%d:%d %s", n.UID, n.GID, os.FileMode(n.Mode).Perm().String()[1:])
}

var errEnough = errors.New("enough entries")

// readFolder returns the entries of a directory that match the search.
func (v *visit) readFolder(dir backend.Name) (all []entry, truncated bool, err error) {
	search := v.query("search")
	err = v.mounted.List(v.ctx, dir, func(n backend.Name) error {
		if len(all) == maxSorted {
			return errEnough
		}
		if strings.HasPrefix(path.Base(n.Path), search) {
			all = append(all, entry{
				key: keyOf(n), folder: n.IsDir(), size: when(!n.IsDir(), int64(n.Size)), modified: time.Unix(0, n.Mtime), owner: ownerOf(n),
				class: when(n.Type != machine.TypeFile && !n.IsDir(), n.Type.String()), selectable: true,
			})
		}
		return nil
	})
	if err == errEnough {
		return all, true, nil
	}
	return all, false, err
}

func listFiles(v *visit) (*ui.Page, error) {
	return v.filesystemPage(func(f *client.Filesystem, page *ui.Page) error {
		defer v.limit(fileTime)()
		at := v.top().URL
		folder := v.folder()
		dir, err := v.findFile(folder)
		switch {
		case err != nil:
			return err
		case dir.Path == backend.Snapshots:
			return redirect(filesystemURL(f) + "/snapshots")
		case !dir.IsDir():
			return redirect(href(at+"/file", "key", dir.Path))
		case folder != keyOf(dir):
			return redirect(href(at, "prefix", keyOf(dir)))
		}
		all, truncated, err := v.readFolder(dir)
		shown, below := v.sorted(all, truncated)
		view := folderView{table: v.newListing("Name", ">Size", "Modified", "Owner", ""), below: below}
		for _, e := range shown {
			view.table.Add(v.fileRow(e, folder)...)
		}
		view.upload = v.mounted.Check(v.ctx, dir, machine.MayWrite) == nil
		view.actions = when(view.upload, changeActions())
		if snapshot, _ := inSnapshot(folder); snapshot != "" {
			view.actions = []ui.Link{link("Restore", "restore"), link("Copy", "copy")}
		}
		page.Body = v.snapshotNote(folder)
		v.showFolder(page, view)
		return err
	})
}

func (v *visit) fileRow(e entry, folder string) []any {
	at := v.top().URL
	if e.folder {
		cell, _ := nameCell(e, folder, href(at, "prefix", e.key, "sort", v.query("sort")))
		return []any{cell, nil, e.modified, ui.Code(e.owner), nil}
	}
	cell, name := nameCell(e, folder, href(at+"/file", "key", e.key))
	return []any{cell, cmp.Or(e.class, ui.Bytes(e.size)), e.modified, ui.Code(e.owner), when(e.class == "", buttons(name, link("Download", href(at+"/download", "key", e.key))))}
}

func showFile(v *visit) (*ui.Page, error) {
	f, err := v.filesystem()
	if err != nil {
		return nil, err
	}
	defer v.limit(fileTime)()
	n, err := v.findFile(v.query("key"))
	if err != nil {
		return nil, err
	}
	if n.IsDir() {
		return nil, redirect(href(v.top().URL, "prefix", keyOf(n)))
	}
	page := &ui.Page{}
	page.Trail, page.Title = v.trailTo(n.Path)
	var preview any
	if n.Type == machine.TypeFile {
		address := href(v.top().URL+"/download", "key", n.Path)
		page.Actions = []ui.Link{primary("Download", address)}
		preview = v.cards(card{title: "Preview", load: func() (any, error) { return v.previewFile(n, address) }})
	}
	if snapshot, _ := inSnapshot(n.Path); snapshot != "" {
		page.Actions = append(page.Actions, link("Restore", v.onItem("restore", n.Path)))
	} else if v.mounted.CheckRemoval(v.ctx, n) == nil {
		page.Actions = slices.Concat(page.Actions, v.itemLinks(n.Path), []ui.Link{danger("Delete", v.onItem("delete", n.Path))})
	}
	page.Body = []any{v.snapshotNote(n.Path), preview, ui.Card{Title: "Details", Body: ui.Facts(
		"Path", ui.Code(f.Name+":/"+n.Path), "Type", capital(n.Type.String()), "Points to", n.Target, "Size", ui.Bytes(n.Size), "Modified", time.Unix(0, n.Mtime), "Owner", ui.Code(ownerOf(n)),
	)}}
	return page, nil
}

func (v *visit) previewFile(n backend.Name, address string) (shown any, err error) {
	err = v.mounted.Read(v.ctx, n, func(content backend.Content) (err error) {
		shown, err = preview(path.Base(n.Path), "", address, content.Size(), func() (io.ReadCloser, error) { return io.NopCloser(content), nil })
		return err
	})
	return shown, err
}
