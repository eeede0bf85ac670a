package console

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/server/console/ui"
)

// destination is an entry of the navigation or of a row of tabs.
type destination struct {
	text, path string
	operator   bool
	also       []string // further paths that belong to it
}

var (
	sections = []destination{
		{"Overview", "/", true, []string{"/nodes"}},
		{"What if", "/what-if", true, nil},
		{"Buckets", "/buckets", false, []string{"/new/bucket"}},
		{"Volumes", "/volumes", false, []string{"/new/volume", "/new/schedule", "/snapshots", "/schedules"}},
		{"Filesystems", "/filesystems", false, []string{"/new/filesystem"}},
		{"Access", "/access/users", false, []string{
			"/access", "/policies", "/explain", "/public", "/kms", "/accounts",
			"/new/user", "/new/group", "/new/role", "/new/policy", "/new/kms-key", "/new/account",
		}},
		{"Activity", "/audit", false, []string{"/alarms", "/trace"}},
		{"Operations", "/operations", true, nil},
	}
	accessTabs = []destination{
		{"Users", "/access/users", false, nil}, {"Groups", "/access/groups", false, nil}, {"Roles", "/access/roles", false, nil},
		{"Policies", "/policies", false, nil}, {"KMS keys", "/kms", false, nil}, {"Accounts", "/accounts", true, nil},
		{"Why denied?", "/explain", false, nil}, {"What is public", "/public", false, nil},
	}
	activityTabs  = []destination{{"Audit", "/audit", false, nil}, {"Alarms", "/alarms", false, nil}, {"Live trace", "/trace", true, nil}}
	operationTabs = []destination{
		{"Plan and apply", "/operations", true, nil}, {"Repair and scrub", "/operations/repair", true, nil}, {"Jobs", "/operations/jobs", true, nil},
		{"Metadata", "/operations/metadata", true, nil}, {"Upgrade", "/operations/upgrade", true, nil}, {"Backups", "/operations/backups", true, nil},
	}
)

func (v *visit) navigation() []ui.Link {
	within := func(path string) bool { return v.r.URL.Path == path || strings.HasPrefix(v.r.URL.Path, path+"/") }
	return v.linksTo(sections, func(d destination) bool { return within(d.path) || slices.ContainsFunc(d.also, within) })
}

func (v *visit) tabs(all []destination) []ui.Link {
	return v.linksTo(all, func(d destination) bool { return d.path == v.r.URL.EscapedPath() })
}

func (v *visit) linksTo(all []destination, current func(destination) bool) (links []ui.Link) {
	for _, d := range all {
		if v.operator || !d.operator {
			links = append(links, ui.Link{Text: d.text, URL: d.path, Current: current(d)})
		}
	}
	return links
}

func link(text, url string) ui.Link    { return ui.Link{Text: text, URL: url} }
func primary(text, url string) ui.Link { return ui.Link{Text: text, URL: url, Tone: ui.Primary} }
func danger(text, url string) ui.Link  { return ui.Link{Text: text, URL: url, Tone: ui.Bad} }

// buttons returns the actions on one item of a list.
func buttons(item string, all ...ui.Link) []ui.Link {
	for i := range all {
		all[i].Label = item
	}
	return all
}

// empty is the empty state of a list, with what to do first.
func empty(text string, first ...ui.Link) any { return []any{ui.P(text), first} }

// nextPage links to the page that follows, if token is not empty.
func (v *visit) nextPage(token string, more ...string) []ui.Link {
	if token == "" {
		return nil
	}
	query := v.r.URL.Query()
	query.Set("next", token)
	for i := 0; i < len(more); i += 2 {
		query.Set(more[i], more[i+1])
	}
	return []ui.Link{link("Next page", v.r.URL.EscapedPath()+"?"+query.Encode())}
}

// pageRows is how many items a list shows at a time.
const pageRows = 100

// paginate returns the part of a whole list that the URL asks for, and the link to the next part.
func paginate[T any](v *visit, all []T) ([]T, []ui.Link) {
	from, _ := strconv.Atoi(v.query("next"))
	from = min(max(from, 0), len(all))
	if len(all)-from <= pageRows {
		return all[from:], nil
	}
	return all[from : from+pageRows], v.nextPage(strconv.Itoa(from + pageRows))
}
