package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/backup"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

func newFSExportCommand(g *global) *cobra.Command {
	var f archiveFlags
	w, unsealed := &treeWork{global: g}, false
	c := &cobra.Command{
		Use: "export NAME[@SNAPSHOT] s3://BUCKET/PREFIX", Short: "Back up a filesystem to any S3 store",
		Long: `Back up the current state or a snapshot of a shared filesystem to any S3 store.
Every backup is a full backup, which "cairn fs import" can restore in any cluster.
Credentials for the store come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY,
AWS_PROFILE or ~/.aws, as for the AWS CLI.

With --key-file, data and file names are encrypted before upload. Generate a key
with "openssl rand -hex 32 > FILE". The backup cannot be read without it.`,
		Example: "  cairn fs export home s3://backups/home --key-file backup.key", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			name, snapshot, _ := strings.Cut(args[0], "@")
			archive, id, err := f.openBackups(c.Context(), args[1])
			if err != nil {
				return err
			}
			if id != "" {
				return usagef("backup IDs are assigned automatically: remove %s from the URL", id)
			}
			from, err := g.getFilesystem(c.Context(), name)
			if err != nil {
				return err
			}
			if from.Key != "" && f.key == nil && !unsealed {
				return usagef("%s is encrypted: encrypt the export with --key-file, or allow plaintext with --plain", name)
			}
			return w.exportTree(c.Context(), from, snapshot, archive)
		},
	}
	f.add(c)
	w.add(c)
	c.Flags().BoolVar(&unsealed, "plain", false, "allow exporting an encrypted filesystem as plaintext")
	return c
}

func (w *treeWork) exportTree(ctx context.Context, f *client.Filesystem, snapshot string, to *backup.Archive) error {
	if err := w.connect(ctx); err != nil {
		return err
	}
	var b *backup.Backup
	err := w.session(ctx, f, func(fs *mount.FS) error {
		return w.atSnapshot(ctx, f, snapshot, "export", func(s *client.FilesystemSnapshot) (err error) {
			defer w.follow("export of " + size(s.Bytes))()
			b, err = to.Export(ctx, fs, backup.Backup{Filesystem: f.Name, Snapshot: s.Name, Taken: s.Created, Encrypted: f.Key != ""}, &w.progress)
			return err
		})
	})
	if err != nil {
		return err
	}
	return w.resultf(b, "exported %s as %s: %s", f.Name, b.ID, treeSize(b.Bytes, b.Inodes))
}

func newFSImportCommand(g *global) *cobra.Command {
	var f archiveFlags
	var q client.CreateFilesystemRequest
	w := &treeWork{global: g}
	c := &cobra.Command{
		Use: "import s3://BUCKET/PREFIX[/BACKUP] NAME", Short: "Restore a backup from an S3 store as a new filesystem",
		Long: `Restore a backup from an S3 store as a new shared filesystem. Without BACKUP, the
newest one is restored. If the original was encrypted at rest, so is the new
filesystem.

Until the import finishes, the root directory contains a file named
IMPORT-INCOMPLETE-… and only root can enter it.`,
		Example: "  cairn fs import s3://backups/home home-restored --key-file backup.key", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			archive, b, err := f.findBackup(c.Context(), args[0])
			if err != nil {
				return err
			}
			q.Name, q.Encrypted = args[1], q.Encrypted || b.Encrypted
			return w.importTree(c.Context(), archive, b, &q)
		},
	}
	f.add(c)
	w.add(c)
	addNewFilesystemFlags(c, &q)
	return c
}

func (w *treeWork) importTree(ctx context.Context, from *backup.Archive, b *backup.Backup, q *client.CreateFilesystemRequest) error {
	if err := w.connect(ctx); err != nil {
		return err
	}
	_, err := w.getFilesystem(ctx, q.Name)
	if err == nil {
		err = &store.Error{Op: "create filesystem", Kind: store.KindExists, Resource: q.Name, Hint: "an import creates a new filesystem; choose another name"}
	}
	if !client.IsKind(err, client.KindNotFound) {
		return err
	}
	f, err := w.api.CreateFilesystem(ctx, *q)
	if err != nil {
		return err
	}
	err = w.session(ctx, f, func(fs *mount.FS) error {
		defer w.follow("import of " + size(b.Bytes))()
		return from.Import(ctx, b, fs, &w.progress)
	})
	if err != nil {
		fmt.Fprintf(w.err, "%s is incomplete; `cairn fs delete %[1]s` deletes it\n", f.Name)
		return err
	}
	f.Bytes, f.Inodes = b.Bytes, b.Inodes
	return w.resultf(f, "imported %s as %s (%s): %s", b.ID, f.Name, f.ID, treeSize(f.Bytes, f.Inodes))
}
