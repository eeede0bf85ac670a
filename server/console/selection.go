package console

import (
	"net/url"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/server/console/ui"
)

// selection is entries of one folder.
type selection struct {
	folder string
	names  []string // sorted; those of folders end with a slash
}

// selection returns the entries that were ticked in a listing, or that the URL or the form's
// earlier page names. It is never empty.
func (v *visit) selection() (selection, error) {
	s := selection{folder: v.query("prefix")}
	if s.folder != "" && !isFolder(s.folder) {
		return s, invalid("A folder’s prefix ends with a slash.")
	}
	for _, item := range slices.Concat(v.r.URL.Query()["item"], v.r.PostForm["item"], strings.Fields(v.r.PostForm.Get("items"))) {
		name := decoded(&item)
		if name == "" || strings.Contains(strings.TrimSuffix(name, "/"), "/") {
			return s, invalid("The selection cannot be read. Go back to the folder and select again.")
		}
		s.names = append(s.names, name)
	}
	slices.Sort(s.names)
	s.names = slices.Compact(s.names)
	if len(s.names) == 0 || len(s.names) > pageRows {
		return s, invalid("Go back to the folder, and select from 1 to %d entries.", pageRows)
	}
	return s, nil
}

func (s selection) keys() (keys []string) {
	for _, name := range s.names {
		keys = append(keys, s.folder+name)
	}
	return keys
}

// contains reports whether a key is selected, or lies below a selected folder.
func (s selection) contains(key string) bool {
	rest, inside := strings.CutPrefix(key, s.folder)
	return inside && slices.Contains(s.names, strings.SplitAfterN(rest, "/", 2)[0])
}

func (s selection) String() string {
	if len(s.names) == 1 {
		return s.names[0]
	}
	return ui.Counted(len(s.names), "item")
}

// onSelection makes an action on the selection, which leads back to its folder.
func onSelection(build func(*visit, selection) (*action, error)) func(*visit) (*action, error) {
	return func(v *visit) (*action, error) {
		s, err := v.selection()
		if err == nil && v.part("fs") != "" {
			_, err = v.filesystem()
		}
		if err != nil {
			return nil, err
		}
		a, err := build(v, s)
		if err != nil {
			return nil, err
		}
		var items, shown []string
		for _, name := range s.names {
			items = append(items, url.QueryEscape(name))
			shown = append(shown, ui.Visible(name))
		}
		a.fields = append(a.fields, ui.Field{Name: "items", Kind: ui.Hidden, Value: strings.Join(items, " ")})
		a.intro = []any{when(len(shown) > 1, ui.Block("The selection", strings.Join(shown, "\n"))), a.intro}
		a.submit = a.title
		a.title += " " + s.String()
		a.back = v.toFolderOf(s.folder)
		return a, nil
	}
}

// commands returns a script with a command for each key, or "" if a key has none.
func (s selection) commands(of func(key string) string) string {
	var lines []string
	for _, key := range s.keys() {
		lines = append(lines, of(key))
	}
	return when(!slices.Contains(lines, ""), allOf(lines...))
}

// renaming is a change of keys: the prefix from becomes to.
type renaming struct{ from, to string }

func (r renaming) of(key string) string { return r.to + strings.TrimPrefix(key, r.from) }

func (s selection) nameField() (ui.Field, error) {
	if len(s.names) != 1 {
		return ui.Field{}, invalid("Select one entry to rename it.")
	}
	return filled(needed("name", "New name", "It must not exist yet."), strings.TrimSuffix(s.names[0], "/")), nil
}

// renamed reads the field of [selection.nameField].
func (s selection) renamed(in *input) renaming {
	name := strings.TrimSuffix(in.required("name"), "/")
	if strings.Contains(name, "/") || name == "." || name == ".." {
		in.reject("name", "use a name without a slash, other than . and ..; to change the folder, use Move")
	}
	return renaming{s.folder + s.names[0], s.folder + name + when(isFolder(s.names[0]), "/")}
}

func folderField(value string) ui.Field {
	return filled(line("to", "To the folder", "Its path, such as archive/2030. It is created if needed. Leave it empty for the top."), value)
}

// moved reads the field of [folderField].
func (s selection) moved(in *input) renaming {
	if in.exact("to") == s.folder { // however odd its name is
		return renaming{s.folder, s.folder}
	}
	folder := strings.Trim(in.text("to"), "/")
	if strings.Contains(folder, "://") || slices.ContainsFunc(strings.Split(folder, "/"), func(name string) bool { return name == "." || name == ".." }) {
		in.reject("to", "write the path from the top, such as archive/2030")
	}
	return renaming{s.folder, folder + when(folder != "", "/")}
}

var errOntoItself = invalid("The destination is the selection itself, or lies within it. Choose another.")
