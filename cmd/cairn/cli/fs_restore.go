package cli

import (
	"cmp"
	"context"
	"fmt"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/backup"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/cmderr"
)

type fsRestoreOptions struct {
	treeWork
	at, id, snapshot, to string
	dryRun               bool
}

func newFSRestoreCommand(g *global) *cobra.Command {
	o := &fsRestoreOptions{treeWork: treeWork{global: g}}
	c := &cobra.Command{
		Use: "restore NAME PATH", Short: "Restore a deleted file or directory from the trash or a snapshot",
		Long: `Restore the file or directory that was most recently deleted at PATH, together with
any missing parent directories. A directory comes back as it was just before its
removal began, without the files that were deleted earlier.

--at restores everything that was deleted at or below PATH since TIME, also into a
directory that still exists. --snapshot restores the names that are missing at or
below PATH from a snapshot, and shares their data with it.

Existing files are never replaced, and SQLite's recovery files come back only with
their database. Names that cannot be restored, or that may not belong to the removal,
are listed, and the exit code is then 1.`,
		Example: `  cairn fs restore home /alice/photos
  cairn fs restore home /alice --at 15m --dry-run
  cairn fs restore home /alice/thesis --snapshot nightly --to /alice/thesis.old`,
		Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			for _, flag := range []string{"at", "id", "snapshot", "to"} {
				if f := c.Flags().Lookup(flag); f.Changed && f.Value.String() == "" {
					return usagef("--%s is empty; give a value or leave the flag out", flag)
				}
			}
			return o.run(c.Context(), args[0], args[1])
		},
	}
	f := c.Flags()
	f.StringVar(&o.at, "at", "", "restore what was deleted since this time: an age such as 15m, a date or an RFC 3339 time (default none)")
	f.StringVar(&o.id, "id", "", "undo this removal of PATH, by its id in 'cairn fs trash --json' (default the most recent)")
	f.StringVar(&o.snapshot, "snapshot", "", "restore from this snapshot instead of the trash (default none)")
	f.StringVar(&o.to, "to", "", "restore to this new path in the same filesystem (default PATH)")
	f.BoolVar(&o.dryRun, "dry-run", false, "list what would be restored and change nothing")
	o.add(c)
	return c
}

func (o *fsRestoreOptions) run(ctx context.Context, name, path string) error {
	if o.at != "" && o.snapshot != "" {
		return usagef("--at selects from the trash and --snapshot from a snapshot; give only one of them")
	}
	if o.id != "" && o.at+o.snapshot != "" {
		return usagef("--id selects one entry of the trash; give it without --at and --snapshot")
	}
	restore := o.fromTrash
	if o.snapshot != "" {
		restore = o.fromSnapshot
	}
	r, err := restore(ctx, name, path)
	if err != nil {
		return err
	}
	if o.json {
		err = writeJSON(o.out, r)
	} else {
		o.print(r)
	}
	if err == nil && len(r.Skipped) > 0 {
		fmt.Fprintf(o.err, "skipped %s; if a name is taken, rename what has it or restore it with --to\n", counted(len(r.Skipped), "name"))
		o.printFetchCommands(name, r.Skipped)
	}
	if err == nil && len(r.Uncertain) > 0 {
		fmt.Fprintln(o.err, "the deleting process is unknown, so the uncertain names may have been deleted before the removal began; check them, and delete those that do not belong (--at TIME needs no guess)")
	}
	if err == nil && len(r.Skipped)+len(r.Uncertain) > 0 {
		return cmderr.Exit(exitFailed)
	}
	return err
}

// printFetchCommands shows how to get the names that may not belong to the restore. They get new names,
// because under its own a recovery file would change its database.
func (o *fsRestoreOptions) printFetchCommands(fs string, skipped []client.RestoredName) {
	heading := "to fetch those that may belong to the restore:\n"
	for _, x := range skipped {
		if x.Source == "" {
			continue
		}
		fmt.Fprintf(o.err, "%s  cairn fs restore %s %s --to %s\n", heading, shellQuote(fs), plain(shellQuote(x.Source)), plain(shellQuote(x.Path+".restored")))
		heading = ""
	}
}

func (o *fsRestoreOptions) fromTrash(ctx context.Context, name, path string) (*client.RestoredFiles, error) {
	req := client.RestoreFileRequest{Path: path, ID: o.id, To: o.to, DryRun: o.dryRun, Partial: true}
	if o.at != "" {
		at, err := moment(o.at, time.Now())
		if err != nil {
			return nil, err
		}
		req.At = at
	}
	api, err := o.client()
	if err != nil {
		return nil, err
	}
	return api.RestoreFile(ctx, name, req)
}

func (o *fsRestoreOptions) fromSnapshot(ctx context.Context, name, path string) (*client.RestoredFiles, error) {
	f, err := o.getFilesystem(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := o.connect(ctx); err != nil {
		return nil, err
	}
	_, err = o.api.RestoreFile(ctx, f.ID, client.RestoreFileRequest{Path: path, To: o.to, Authorize: true})
	if err != nil {
		return nil, err
	}
	out := &client.RestoredFiles{}
	return out, o.atSnapshot(ctx, f, o.snapshot, "", func(s *client.FilesystemSnapshot) error {
		return o.session(ctx, f, func(fs *mount.FS) error {
			plan, err := backup.PlanRestore(ctx, fs, s.Name, path, cmp.Or(o.to, path))
			if err != nil {
				return err
			}
			if o.dryRun {
				out.Plan = snapshotNames(plan.Names())
			} else {
				defer o.follow("restore")()
				err = plan.Run(ctx, &o.progress, func(ctx context.Context, dir string, quota machine.Usage) error {
					return o.api.UpdateFileLimits(ctx, f.ID, client.FileLimitsUpdate{Path: dir, MaxBytes: &quota.Bytes, MaxInodes: &quota.Inodes})
				})
			}
			out.Inodes = len(plan.Names())
			out.At = s.Created
			out.Skipped = snapshotNames(plan.Skipped)
			return err
		})
	})
}

func snapshotNames(all []backup.Name) []client.RestoredName {
	var out []client.RestoredName
	for _, x := range all {
		out = append(out, client.RestoredName{Path: x.Path, Type: x.Attr.Type.String(), Bytes: x.Attr.Mapped, Reason: x.Reason})
	}
	return out
}

func (o *fsRestoreOptions) print(r *client.RestoredFiles) {
	if len(r.Plan)+len(r.Skipped)+len(r.Uncertain) > 0 {
		printTable(o.out, func(w *tabwriter.Writer) {
			fmt.Fprintln(w, "ACTION\tTYPE\tDATA\tPATH")
			for _, x := range r.Plan {
				fmt.Fprintf(w, "restore\t%s\t%s\t%s\n", x.Type, size(x.Bytes), plain(x.Path))
			}
			for _, x := range r.Uncertain {
				fmt.Fprintf(w, "uncertain\t%s\t%s\t%s (%s)\n", x.Type, size(x.Bytes), plain(x.Path), plain(x.Reason))
			}
			for _, x := range r.Skipped {
				fmt.Fprintf(w, "skip\t%s\t%s\t%s (%s)\n", x.Type, size(x.Bytes), plain(x.Path), plain(x.Reason))
			}
		})
	}
	verb := "restored"
	if o.dryRun {
		verb = "would restore"
	}
	noun := "files and directories"
	if r.Inodes == 1 {
		noun = "file or directory"
	}
	fmt.Fprintf(o.out, "%s %d %s\n", verb, r.Inodes, noun)
	if r.Guessed && len(r.Uncertain) == 0 {
		fmt.Fprintln(o.err, "warning: the deleting process is unknown; check for names that were deleted right before the removal")
	}
	switch {
	case r.Left > 0 && o.at != "":
		fmt.Fprintf(o.err, "%d temporary files and other versions stay in the trash; restore one by its own path\n", r.Left)
	case r.Left > 0:
		fmt.Fprintf(o.err, "the removal began at %s; %d other deletions stay in the trash, and --at with an earlier time restores them\n", r.At.Format(time.RFC3339Nano), r.Left)
	}
}
