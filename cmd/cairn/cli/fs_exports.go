package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/fileapi/backup"
	"github.com/cairn-storage/cairn/internal/offsite"
)

// openBackups takes s3://BUCKET/PREFIX/BACKUP apart; the id is empty if there is none.
func (f *archiveFlags) openBackups(ctx context.Context, url string) (a *backup.Archive, id string, err error) {
	at, err := f.locate(ctx, url, backup.IsID)
	if err != nil {
		return nil, "", err
	}
	return backup.Open(offsite.NewBucket(at.client, at.bucket), at.prefix, f.key), at.name, nil
}

// findBackup returns the complete backup that a URL names, or the newest there.
func (f *archiveFlags) findBackup(ctx context.Context, url string) (*backup.Archive, *backup.Backup, error) {
	a, id, err := f.openBackups(ctx, url)
	if err != nil {
		return nil, nil, err
	}
	b, err := a.Find(ctx, id)
	return a, b, err
}

func newFSExportsCommand(g *global) *cobra.Command {
	var f archiveFlags
	w := &treeWork{global: g}
	c := group("exports", "Manage filesystem backups in an S3 store")
	c.Example = "  cairn fs exports list s3://backups/home"
	add := func(use, short, example string, run func(context.Context, *archiveFlags, string) error) {
		sub := &cobra.Command{
			Use: use, Short: short, Example: "  cairn fs exports " + example, Args: cobra.ExactArgs(1),
			RunE: func(c *cobra.Command, args []string) error { return run(c.Context(), &f, args[0]) },
		}
		f.add(sub)
		c.AddCommand(sub)
	}
	add("list s3://BUCKET/PREFIX", "List the backups in an S3 store", "list s3://backups/home --key-file backup.key", w.listBackups)
	add("verify s3://BUCKET/PREFIX[/BACKUP]", "Read a whole backup and check it; exit with 1 if it is damaged", "verify s3://backups/home", w.verifyBackup)
	add("delete s3://BUCKET/PREFIX/BACKUP", "Delete a complete or incomplete backup", "delete s3://backups/home/backup-20261224T030000.000Z-k3xq7mw2ab", w.deleteBackup)
	return c
}

func (w *treeWork) listBackups(ctx context.Context, f *archiveFlags, url string) error {
	archive, _, err := f.openBackups(ctx, url)
	if err != nil {
		return err
	}
	all, err := archive.List(ctx)
	if err != nil {
		return err
	}
	return printList(w.global, all, "BACKUP\tFILESYSTEM\tTAKEN\tDATA\tINODES\tSTATE", func(b *backup.Backup) string {
		return fmt.Sprintf("%s\t%s\t%s\t%s\t%d\t%s", plain(b.ID), plain(b.Filesystem), b.Taken.Format(time.RFC3339), size(b.Bytes), b.Inodes, b.State)
	})
}

func (w *treeWork) verifyBackup(ctx context.Context, f *archiveFlags, url string) error {
	archive, b, err := f.findBackup(ctx, url)
	if err != nil {
		return err
	}
	stop := w.follow("check of " + size(b.Bytes))
	err = archive.Verify(ctx, b, &w.progress)
	if stop(); err != nil {
		return err
	}
	return w.resultf(b, "%s is complete and undamaged", b.ID)
}

func (w *treeWork) deleteBackup(ctx context.Context, f *archiveFlags, url string) error {
	archive, id, err := f.openBackups(ctx, url)
	if err != nil {
		return err
	}
	if id == "" {
		return usagef("%s names no backup; see `cairn fs exports list`", url)
	}
	if err := archive.Delete(ctx, id); err != nil {
		return err
	}
	return w.resultf(okResult, "deleted %s", id)
}
