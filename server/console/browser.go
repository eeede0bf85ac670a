package console

import (
	"cmp"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/server/console/ui"
)

// The browser shows the folders of a bucket or of a filesystem. In both, a key is a path without the
// leading slash, and that of a folder ends with one.

func isFolder(key string) bool { return strings.HasSuffix(key, "/") }

// splitKey returns the folder that has a key, and the key's name in it.
func splitKey(key string) (folder, name string) {
	folder, _ = path.Split(strings.TrimSuffix(key, "/"))
	return folder, key[len(folder):]
}

// top links to the top folder of the route's bucket or filesystem.
func (v *visit) top() ui.Link {
	id := v.part("fs")
	if id == "" {
		return link(v.part("bucket"), bucketURL(v.part("bucket")))
	}
	return link(cmp.Or(v.filesystemName, id), under("/filesystems", id)+"/files")
}

// folder returns the folder that the URL names.
func (v *visit) folder() string {
	if v.r.URL.Query().Has("folder") { // from the search form, whose fields cannot hold every character
		return decoded(new(v.query("folder")))
	}
	return v.query("prefix")
}

// onItem returns the URL of an action on a selection, for one key.
func (v *visit) onItem(action, key string) string {
	folder, name := splitKey(key)
	return href(v.top().URL+"/selection/"+action, "prefix", folder, "item", url.QueryEscape(name))
}

// itemLinks are the actions that the page of a file or folder has in common with a selection.
func (v *visit) itemLinks(key string) []ui.Link {
	return []ui.Link{link("Rename", v.onItem("rename", key)), link("Copy", v.onItem("copy", key)), link("Move", v.onItem("move", key))}
}

// maxSorted is how many entries of a folder are read to sort them.
const maxSorted = 10_000

var orders = map[string]func(a, b entry) int{
	"reverse":  func(a, b entry) int { return strings.Compare(b.key, a.key) },
	"newest":   func(a, b entry) int { return b.modified.Compare(a.modified) },
	"oldest":   func(a, b entry) int { return a.modified.Compare(b.modified) },
	"largest":  func(a, b entry) int { return cmp.Compare(b.size, a.size) },
	"smallest": func(a, b entry) int { return cmp.Compare(a.size, b.size) },
}

// sorted returns the URL's page of a folder, with folders first, and what goes below the page.
func (v *visit) sorted(all []entry, truncated bool) (shown []entry, below any) {
	order := orders[v.query("sort")]
	if order == nil {
		order = func(entry, entry) int { return 0 }
	}
	slices.SortStableFunc(all, func(a, b entry) int {
		return cmp.Or(when(b.folder, 1)-when(a.folder, 1), order(a, b), strings.Compare(a.key, b.key))
	})
	shown, next := paginate(v, all)
	return shown, []any{next, when(truncated, ui.Note(ui.Warning, "The folder is too large to sort. These are "+ui.Count(len(all))+" of its entries; search to find others."))}
}

// folderView is what differs between the folders of buckets and of filesystems.
type folderView struct {
	table   *ui.Table
	below   any
	filters []ui.Field
	actions []ui.Link // on a selection, besides the download; their URLs are only the action's name
	upload  bool
	command string // that uploads
	warning string // about uploads
}

func (v *visit) newListing(head ...string) *ui.Table {
	if v.query("search") != "" {
		return ui.NewTable("No name in this folder starts with that. Names are case-sensitive.", head...)
	}
	return ui.NewTable("Nothing is here yet.", head...)
}

// nameCell is the first cell of an entry's row.
func nameCell(e entry, folder, address string) (cell any, name string) {
	item := strings.TrimPrefix(e.key, folder)
	name = cmp.Or(item, "(this folder)")
	if strings.TrimSpace(name) != name {
		name = "“" + name + "”"
	}
	cell = ui.Entry(e.folder, link(name, address))
	if item == "" || !e.selectable {
		return cell, name
	}
	return ui.Pick(url.QueryEscape(item), name, cell), name
}

func changeActions() []ui.Link {
	return []ui.Link{link("Copy", "copy"), link("Move", "move"), link("Rename", "rename"), danger("Delete", "delete")}
}

// showFolder fills in the page of the URL's folder.
func (v *visit) showFolder(page *ui.Page, view folderView) {
	at := v.top().URL
	folder := v.folder()
	zipped := href(at+"/zip", "prefix", folder)
	actions := []ui.Link{link("Download", zipped)}
	for _, l := range view.actions {
		l.URL = href(at+"/selection/"+l.URL, "prefix", folder)
		actions = append(actions, l)
	}
	listed := any(view.table)
	if len(view.table.Rows) > 0 && v.query("versions") == "" {
		listed = ui.Selection(v.offered(actions...), view.table)
	}
	sort := choice("sort", "Sort by", "", option("", "Name"), option("reverse", "Name, Z to A"), option("newest", "Newest"), option("oldest", "Oldest"),
		option("largest", "Largest"), option("smallest", "Smallest"))
	filters := []ui.Field{
		{Name: "folder", Kind: ui.Hidden, Value: url.QueryEscape(folder)}, filled(line("search", "Name starts with", ""), v.query("search")), filled(sort, v.query("sort")),
	}
	page.Body = []any{
		page.Body,
		when(view.upload && view.warning != "", ui.Note(ui.Warning, view.warning)),
		when(view.upload, ui.Uploader(at+"/upload", url.QueryEscape(folder), view.command)),
		ui.Card{Body: []any{ui.Filter("Show", append(filters, view.filters...)...), ui.Part("listing", listed, view.below)}},
	}
	if view.upload {
		page.Actions = append(page.Actions, link("New folder", href(at+"/folder/new", "prefix", folder)))
	}
	page.Actions = append(page.Actions, link("Download as zip", zipped))
	if folder != "" {
		page.Trail, page.Title = v.trailTo(strings.TrimSuffix(folder, "/"))
	}
}
