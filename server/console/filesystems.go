package console

import (
	"cmp"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
)

var toFilesystems = link("Filesystems", "/filesystems")

// filesystems is to EFS what [visit.volumes] is to EC2.
func (v *visit) filesystems(admin bool) backend.Filesystems {
	if admin {
		return v.Admin
	}
	return v.EFS()
}

func filesystemURL(f *client.Filesystem) string { return under("/filesystems", f.ID) }

func listFilesystems(v *visit) (*ui.Page, error) {
	all, err := v.filesystems(v.operator).ListFilesystems(v.ctx)
	if err != nil {
		return nil, err
	}
	create := primary("Create a filesystem", "/new/filesystem")
	table := ui.NewTable(empty("No filesystems yet. Many hosts can mount one at the same time.", create), "Name", "State", ">Size", "Encrypted", "Created")
	shown, body := rows(v, table, all, func(f client.Filesystem) string { return f.Name + " " + f.ID + " " + f.Account })
	for _, f := range shown {
		table.Add([]any{link(f.Name, filesystemURL(&f)), ui.Muted(f.ID, when(f.Account != "", " · "+f.Account))}, badge(f.State),
			[]any{ui.Bytes(f.Bytes), when(v.operator, ui.Muted(ui.Counted(f.Inodes, "inode")))}, f.Key != "", f.Created)
	}
	return &ui.Page{Title: "Filesystems", Actions: []ui.Link{create}, Body: ui.Card{Body: body}}, nil
}

// filesystem returns the route's filesystem. EFS tells less of it, and serves users who are denied the admin API.
func (v *visit) filesystem() (*client.Filesystem, error) {
	f, err := v.Admin.GetFilesystem(v.ctx, v.part("fs"))
	if statusOf(err) == http.StatusForbidden && !v.operator {
		f, err = v.EFS().GetFilesystem(v.ctx, v.part("fs"))
		f.Hidden = []string{"backup", "replication"}
	}
	if err != nil {
		return nil, err
	}
	v.filesystemName = f.Name
	if cmp.Or(f.Account, v.who.DisplayName) != v.who.DisplayName { // operators manage it, but its files are the tenant's
		v.offers.Store("ClientMount "+v.part("fs"), v.who.Root())
	}
	return f, nil
}

// filesystemPage returns a tab of the route's filesystem.
func (v *visit) filesystemPage(fill func(f *client.Filesystem, page *ui.Page) error) (*ui.Page, error) {
	f, err := v.filesystem()
	if err != nil {
		return nil, err
	}
	at := under("/filesystems", v.part("fs"))
	page := &ui.Page{Title: f.Name, Trail: []ui.Link{toFilesystems}, Tabs: v.tabs([]destination{
		{text: "Overview", path: at}, {text: "Files", path: at + "/files"},
		{text: "Usage", path: at + "/usage"}, {text: "Snapshots", path: at + "/snapshots"}, {text: "Trash", path: at + "/trash"}, {text: "NFS", path: at + "/nfs"},
	})}
	return page, fill(f, page)
}

const hiddenSetting = "Hidden by a policy"

func showFilesystem(v *visit) (*ui.Page, error) {
	return v.filesystemPage(func(f *client.Filesystem, page *ui.Page) error {
		page.Actions = []ui.Link{link("Settings", filesystemURL(f)+"/settings"), danger("Delete", filesystemURL(f)+"/delete")}
		var replication any
		if r := f.Replication; r != nil {
			replication = []any{r.From + " to " + r.To, ui.Muted("Copied up to ", r.RecoveryPoint, " ", r.Blocker)}
		}
		daily := any(f.Backup != nil && f.Backup.Enabled)
		if slices.Contains(f.Hidden, "backup") {
			daily = ui.Muted(hiddenSetting)
		}
		if slices.Contains(f.Hidden, "replication") {
			replication = ui.Muted(hiddenSetting)
		}
		details := ui.Card{Title: "Details", Body: ui.Facts(
			"State", badge(f.State), "ID", ui.Code(f.ID), "Account", f.Account, "Size", ui.Bytes(f.Bytes)+when(v.operator, " in "+ui.Counted(f.Inodes, "inode")),
			"Throughput", throughputOf(f), "Encryption", cmp.Or(f.Key, "None"), "Created", f.Created,
			"Daily snapshots", daily, "Trash", trashState(f), "Replication", replication,
		)}
		cards := []card{v.chartsOf(f.Account, "AWS/EFS", "FileSystemId", f.ID, resourceChart{"Throughput", bytesPerSecond, "DataReadIOBytes", "DataWriteIOBytes"})}
		if v.operator {
			cards = slices.Insert(cards, 0, card{title: "Mounted on", load: func() (any, error) { return v.mounts(f) }})
		}
		page.Body = []any{ui.Columns(details, ui.Card{Title: "Mount", Body: v.mountLines(f)}), v.cards(cards...)}
		return nil
	})
}

func trashState(f *client.Filesystem) string {
	switch {
	case f.TrashDays == nil:
		return "Unknown"
	case *f.TrashDays == 0:
		return "Off"
	}
	return "Keeps removed files for " + ui.Counted(*f.TrashDays, "day")
}

// throughputOf returns the limit as `cairn fs modify` takes it.
func throughputOf(f *client.Filesystem) string {
	t := cmp.Or(f.Throughput, &client.FilesystemThroughput{Mode: "elastic"})
	return cmp.Or(when(t.Mode == "provisioned", fmt.Sprint(t.ProvisionedMiB)), t.Mode)
}

func (v *visit) mountLines(f *client.Filesystem) any {
	dir := "/mnt/" + f.Name
	remote := []any{ui.Muted("On any host, with the addresses and the fingerprint from your operator:"), ui.Command(sh("cairn mount", f.Name, dir) + " --server HOST:9002 --fingerprint FINGERPRINT")}
	if len(f.Addresses) > 0 {
		var servers []string
		for _, a := range f.Addresses[:min(len(f.Addresses), 3)] {
			servers = append(servers, "--server", a)
		}
		remote = []any{ui.Muted("On any host, with an access key in the environment:"), ui.Command(script(sh("mkdir -p", dir), sh("cairn mount", f.Name, dir, servers, "--fingerprint", f.Fingerprint, flag("--region", f.Region))))}
	}
	if !v.operator {
		return remote
	}
	if f.NFSMountCommand != "" {
		remote = append(remote, ui.Muted("Over NFS, on a host that the export allows:"), ui.Command(f.NFSMountCommand))
	}
	return []any{ui.Muted("Through the admin API:"), ui.Command(script(sh("mkdir -p", dir), sh("cairn mount", f.Name, dir))), remote}
}

func (v *visit) mounts(f *client.Filesystem) (any, error) {
	all, err := v.Admin.ListFilesystemSessions(v.ctx, f.ID)
	table := ui.NewTable("No host has it mounted.", "Host", "Since", "Last heard", ">Open files", ">Locks", ">Unwritten")
	shown, next := paginate(v, all)
	for _, s := range shown {
		table.Add([]any{s.Host, " ", when(s.Stalled > 0, ui.Badge(ui.Warning, ui.Counted(s.Stalled, "stalled request"))), ui.Muted(s.Version)},
			s.Since, s.LastSeen, ui.Count(s.Open), ui.Count(s.Locked), ui.Bytes(s.UnwrittenBytes))
	}
	return []any{table, next}, err
}

func showDirectories(v *visit) (*ui.Page, error) {
	return v.filesystemPage(func(f *client.Filesystem, page *ui.Page) error {
		at := filesystemURL(f)
		dir := path.Join("/", v.query("path"))
		whole, err := v.Admin.PathUsage(v.ctx, f.ID, dir)
		if err != nil {
			return err
		}
		below, err := v.Admin.ListDirectoryUsage(v.ctx, f.ID, dir)
		if err != nil {
			return err
		}
		limit := func(u client.PathUsage) string {
			return cmp.Or(strings.Trim(when(u.MaxBytes > 0, ui.Bytes(u.MaxBytes))+", "+when(u.MaxInodes > 0, ui.Counted(u.MaxInodes, "inode")), ", "), "None")
		}
		table := ui.NewTable("The directory has no subdirectories.", "Directory", "Share", ">Size", ">Inodes", "Limit")
		shown, next := paginate(v, below.Directories)
		for _, d := range shown {
			table.Add(ui.Entry(true, link(path.Base(d.Path), href(at+"/usage", "path", d.Path))), ui.Progress("Share of the parent", float64(d.Bytes), float64(whole.Bytes)),
				ui.Bytes(d.Bytes), ui.Count(d.Inodes), limit(d))
		}
		actions := append(when(dir != "/", []ui.Link{link("Up", href(at+"/usage", "path", path.Dir(dir)))}), link("Set a limit", href(at+"/limit", "path", dir)))
		page.Body = []any{
			ui.Stats(ui.Stat{Label: "Size", Value: ui.Bytes(whole.Bytes)}, ui.Stat{Label: "Inodes", Value: ui.Count(whole.Inodes)}, ui.Stat{Label: "Limit", Value: limit(*whole)}),
			ui.Card{Title: f.Name + ":" + dir, Actions: actions, Body: []any{
				table, next, when(below.Truncated, ui.Muted("The directory is large, and these are only its first entries.")), ui.Command(sh("cairn fs du", f.Name+":"+dir)),
			}},
		}
		return nil
	})
}

func showFilesystemSnapshots(v *visit) (*ui.Page, error) {
	return v.filesystemPage(func(f *client.Filesystem, page *ui.Page) error {
		all, err := v.Admin.ListFilesystemSnapshots(v.ctx, f.ID)
		slices.SortFunc(all, func(a, b client.FilesystemSnapshot) int { return b.Created.Compare(a.Created) })
		matching, search := filter(v, all, func(s client.FilesystemSnapshot) string { return s.Name })
		shown, next := paginate(v, matching)
		var events []ui.Event
		for _, s := range shown {
			events = append(events, ui.Event{
				At: s.Created, Title: s.Name, Detail: ui.Bytes(s.Bytes) + " in " + ui.Counted(s.Inodes, "inode"),
				Actions: buttons(s.Name, link("Browse", v.toFolderOf(backend.Snapshots+"/"+s.Name+"/").URL), danger("Delete", href(filesystemURL(f)+"/snapshots/delete", "name", s.Name))),
			})
		}
		page.Actions = []ui.Link{primary("Take a snapshot", filesystemURL(f)+"/snapshots/new")}
		none := v.unlessFiltered(empty("None yet. A snapshot keeps all files as they are at one instant.", link("Settings", filesystemURL(f)+"/settings")))
		page.Body = ui.Card{Body: []any{
			search, ui.Timeline(events, none), next,
			when(len(all) > 0, ui.Muted("Browse a snapshot to download or restore its files. Every mount has them in ", ui.Code(backend.Snapshots), ".")),
		}}
		return err
	})
}

func showTrash(v *visit) (*ui.Page, error) {
	return v.filesystemPage(func(f *client.Filesystem, page *ui.Page) error {
		all, err := v.Admin.ListTrash(v.ctx, f.ID)
		table := ui.NewTable(empty("The trash is empty.", link("Settings", filesystemURL(f)+"/settings")), "Path", ">Size", "Removed", "")
		slices.SortStableFunc(all, func(a, b client.TrashEntry) int { return b.Removed.Compare(a.Removed) })
		shown, body := rows(v, table, all, func(e client.TrashEntry) string { return e.Path })
		for _, e := range shown {
			table.Add(e.Path, ui.Bytes(e.Bytes), e.Removed, buttons(e.Path, link("Restore", href(filesystemURL(f)+"/trash/restore", "path", e.Path, "id", e.ID))))
		}
		page.Actions = when(len(all) > 0, []ui.Link{danger("Empty the trash", filesystemURL(f)+"/trash/empty")})
		page.Body = ui.Card{Body: []any{ui.Facts("Trash", trashState(f)), body}}
		return err
	})
}
