package console

import (
	"cmp"
	"fmt"
	"net/http"
	"path"
	"slices"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

func createFilesystem(v *visit) (*action, error) {
	return &action{title: "Create a filesystem", back: toFilesystems, fields: []ui.Field{
		needed("name", "Name", "Letters, digits, dots, hyphens and underscores. It is unique in the cluster."),
		toggle("encrypted", "Encrypt", "This cannot be changed later.", false),
	}, plan: func(in *input) step {
		req := client.CreateFilesystemRequest{Name: in.required("name"), Encrypted: in.on("encrypted")}
		var created *client.Filesystem
		return step{
			command: v.either(sh("cairn fs create", req.Name, flag("--encrypted", req.Encrypted)), sh("aws efs create-file-system", flag("--creation-token", req.Name), flag("--encrypted", req.Encrypted))),
			done:    "Created the filesystem " + req.Name + ".", next: func() string { return filesystemURL(created) },
			run: func() (err error) {
				created, err = v.filesystems(v.administrator).CreateFilesystem(v.ctx, req)
				return withKeys(err, fmt.Sprint("elasticfilesystem:Encrypted=", req.Encrypted))
			},
		}
	}}, nil
}

// onFilesystem makes an action on the route's filesystem, which leads back to one of its tabs.
func (v *visit) onFilesystem(tab string, build func(f *client.Filesystem) *action) (*action, error) {
	f, err := v.filesystem()
	if err != nil {
		return nil, err
	}
	a := build(f)
	a.back = link(f.Name, filesystemURL(f)+tab)
	return a, nil
}

func deleteFilesystem(v *visit) (*action, error) {
	return v.onFilesystem("", func(f *client.Filesystem) *action {
		return &action{title: "Delete the filesystem", name: f.Name, loss: "All " + ui.Bytes(f.Bytes) + " of files in " + f.Name + " are lost, with its snapshots and its trash.", plan: fixed(step{
			command: v.either(sh("cairn fs delete", f.Name), sh("aws efs delete-file-system", "--file-system-id", f.ID)), done: "Deleted the filesystem.", next: to("/filesystems"),
			run: func() error {
				return v.filesystems(v.administrator).DeleteFilesystem(v.ctx, f.ID, client.DeleteFilesystemOptions{})
			},
		})}
	})
}

func changeFilesystem(v *visit) (*action, error) {
	return v.onFilesystem("", func(f *client.Filesystem) *action {
		daily := toggle("daily", "Take a snapshot every day", "Each is kept for 35 days.", f.Backup != nil && f.Backup.Enabled)
		if slices.Contains(f.Hidden, "backup") {
			daily = choice(daily.Name, daily.Label, "A policy hides the current setting. "+daily.Help, option("keep", "No change"), option("on", "On"), option("off", "Off"))
		}
		return &action{title: "Settings", submit: "Save", fields: []ui.Field{
			filled(needed("throughput", "Throughput", "elastic has no limit. A number is a limit in MiB/s."), throughputOf(f), "elastic", "bursting"),
			line("trash", "Days that the trash keeps removed files", "Now: "+trashState(f)+". 0 turns it off. Leave it empty for no change."),
			daily,
		}, plan: func(in *input) step {
			wanted := cmp.Or(in.exact("daily"), "off")
			changed := wanted != cmp.Or(daily.Value, "off")
			update := client.FilesystemUpdate{
				Throughput: when(in.text("throughput") != throughputOf(f), in.text("throughput")),
				TrashDays:  when(in.text("trash") != "", new(int(in.small("trash")))), Backup: when(changed, new(wanted != "off")),
			}
			return step{
				command: sh("cairn fs modify", f.Name, flag("--throughput", update.Throughput), when(update.TrashDays != nil, flag("--trash", fmt.Sprint(in.small("trash")))),
					when(update.Backup != nil, flag("--backup", wanted))),
				done: "Saved the settings.", run: func() error { return v.Admin.UpdateFilesystem(v.ctx, f.ID, update) },
			}
		}}
	})
}

// mayLimit keeps the form of limits to administrators. Its call admits tenants too, for their restores.
func (v *visit) mayLimit() error {
	return failure(v.who.AdminAccess(v.origin(), iam.ActionAdminister, iam.ActionProvision))
}

func limitDirectory(v *visit) (*action, error) {
	dir := path.Join("/", v.query("path"))
	now, err := v.Admin.PathUsage(v.ctx, v.part("fs"), dir)
	if err != nil {
		return nil, err
	}
	return v.onFilesystem(href("/usage", "path", dir), func(f *client.Filesystem) *action {
		return &action{title: "Limit of " + f.Name + ":" + dir, submit: "Save", fields: []ui.Field{
			filled(line("bytes", "Size", "Such as 100 GiB. Leave it empty for no limit."), exactSize(int64(now.MaxBytes))),
			filled(line("inodes", "Inodes", "Files, directories and links."), when(now.MaxInodes > 0, fmt.Sprint(now.MaxInodes))),
		}, plan: func(in *input) step {
			update := client.FileLimitsUpdate{Path: dir, MaxBytes: new(uint64(in.size("bytes"))), MaxInodes: new(uint64(in.count("inodes")))}
			return step{
				command: sh("cairn fs limit", f.Name+":"+dir, "--data", cmp.Or(exactSize(in.size("bytes")), "0"), "--inodes", *update.MaxInodes),
				check:   v.mayLimit,
				done:    "Saved the limit.", run: func() error { return v.Admin.UpdateFileLimits(v.ctx, f.ID, update) },
			}
		}}
	})
}

// exactSize writes a size without rounding, for a field or a flag. Zero is "".
func exactSize(n int64) string {
	unit := 0
	for ; n != 0 && n%1024 == 0; unit++ {
		n /= 1024
	}
	return when(n != 0, fmt.Sprint(n, []string{"", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"}[unit]))
}

func snapshotFilesystem(v *visit) (*action, error) {
	return v.onFilesystem("/snapshots", func(f *client.Filesystem) *action {
		return &action{title: "Take a snapshot", fields: []ui.Field{line("name", "Name", "Leave it empty for the current time.")}, plan: func(in *input) step {
			req := client.CreateFilesystemSnapshotRequest{Name: in.text("name")}
			return step{command: sh("cairn fs snapshot", f.Name, flag("--name", req.Name)), done: "Took the snapshot.", run: func() error {
				return failure(v.Admin.CreateFilesystemSnapshot(v.ctx, f.ID, req))
			}}
		}}
	})
}

func deleteFilesystemSnapshot(v *visit) (*action, error) {
	name := v.query("name")
	return v.onFilesystem("/snapshots", func(f *client.Filesystem) *action {
		return &action{title: "Delete the snapshot", name: name, loss: "Files that only the snapshot " + name + " still has are lost.", plan: fixed(step{
			command: sh("cairn fs delete", f.Name+"@"+name), done: "Deleted the snapshot.", run: func() error { return v.Admin.DeleteFilesystemSnapshot(v.ctx, f.ID, name) },
		})}
	})
}

func restoreFile(v *visit) (*action, error) {
	req := client.RestoreFileRequest{Path: v.query("path"), ID: v.query("id")}
	return v.onFilesystem("/trash", func(f *client.Filesystem) *action {
		return &action{
			title: "Restore from the trash", submit: "Restore", intro: ui.P(ui.Code(req.Path), " returns as it was just before its removal began. Nothing is replaced."),
			fields: []ui.Field{line("to", "To another path", "A new name in an existing folder. Leave it empty for the old place.")},
			plan: func(in *input) step {
				req.To = when(in.text("to") != "", path.Join("/", in.text("to")))
				at := cmp.Or(req.To, req.Path)
				command := sh("cairn fs restore", f.Name, req.Path, flag("--id", req.ID), flag("--to", req.To))
				var restored *client.RestoredFiles
				summary := func() string {
					return "Restored " + at + "." + when(restored.Left > 0, " The trash still has "+ui.Counted(restored.Left, "other name")+" from below it.")
				}
				return step{command: command, summary: summary, run: func() (err error) {
					restored, err = v.Admin.RestoreFile(v.ctx, f.ID, req)
					err = unlessUncertain(restored, err)
					if client.IsKind(err, client.KindExists) {
						return conflict("%s already exists. Enter another path, or rename what is there.", at)
					}
					return err
				}}
			},
		}
	})
}

// unlessUncertain returns the error of a restore, or one that says that it may have brought back too much.
func unlessUncertain(r *client.RestoredFiles, err error) error {
	if err != nil || len(r.Uncertain) == 0 {
		return err
	}
	return &refusal{http.StatusConflict, fmt.Sprintf("The directory was restored, but the process that removed it is unknown. "+
		"Check it for files that were deleted just before, such as %s.", r.Uncertain[0].Path)}
}

func emptyTrash(v *visit) (*action, error) {
	return v.onFilesystem("/trash", func(f *client.Filesystem) *action {
		return &action{title: "Empty the trash", name: f.Name, loss: "No removed file of " + f.Name + " can be restored from the trash afterwards.", plan: fixed(step{
			command: sh("cairn fs trash", f.Name, "--empty"), done: "Emptied the trash.", run: func() error { return v.Admin.EmptyTrash(v.ctx, f.ID) },
		})}
	})
}
