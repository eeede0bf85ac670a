package cli

import (
	"context"
	"fmt"
	"path"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/store"
)

// backupStore is a bucket or a directory.
type backupStore interface {
	backup.Source
	Put(ctx context.Context, key string, body []byte) error
}

// backupFlags say how backups of the metadata are reached.
type backupFlags struct{ endpoint, keyFile string }

func (f *backupFlags) addEndpoint(c *cobra.Command) {
	c.Flags().StringVar(&f.endpoint, "endpoint", "", "URL of the S3 store (default $AWS_ENDPOINT_URL, then AWS)")
}

func (f *backupFlags) add(c *cobra.Command) {
	f.addEndpoint(c)
	c.Flags().StringVar(&f.keyFile, "key-file", "", "file with the cluster key: cluster_key in any node.json (required)")
}

// locate takes s3://BUCKET/FOLDER or a directory.
func (f *backupFlags) locate(ctx context.Context, url string) (s backupStore, folder string, err error) {
	if !strings.Contains(url, "://") {
		return offsite.Dir(url), "", nil
	}
	at, err := (&archiveFlags{endpoint: f.endpoint}).locate(ctx, url, func(string) bool { return false })
	if err != nil {
		return nil, "", err
	}
	return offsite.NewBucket(at.client, at.bucket), at.prefix, nil
}

// backedUp is the JSON of `cairn backup` and `cairn backup verify`.
type backedUp struct {
	URL string `json:"url"`
	*backup.Manifest
}

func newBackupCommand(g *global) *cobra.Command {
	var f backupFlags
	c := &cobra.Command{
		Use:   "backup {DIR | s3://BUCKET/PREFIX}",
		Short: "Back up the metadata of a running cluster",
		Long: `Write a snapshot of all metadata into a new folder and print its location. The data
on the disks is not copied.

The backup is encrypted with the cluster key and cannot be restored without it, so
keep a copy of that key outside the cluster. See docs/operate/backup.md.`,
		Example: "  cairn backup /mnt/backups\n  cairn backup s3://backups/cairn --endpoint https://s3.example.com",
		Args:    cobra.ExactArgs(1),
		RunE:    func(c *cobra.Command, args []string) error { return runBackup(c.Context(), g, &f, args[0]) },
	}
	f.addEndpoint(c)
	c.AddCommand(newBackupVerifyCommand(g))
	return c
}

func runBackup(ctx context.Context, g *global, f *backupFlags, url string) error {
	to, folder, err := f.locate(ctx, url)
	if err != nil {
		return err
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	var done, groups, written atomic.Uint64
	stop := showProgress(g.err, func() string {
		return fmt.Sprintf("backup: %d of %d groups, %s written", done.Load(), groups.Load(), size(written.Load()))
	})
	m, err := api.Backup(ctx, func(o client.BackupObject) error {
		if !strings.HasPrefix(o.Name, backup.Prefix) {
			return store.Errorf(store.KindCorrupt, "receive backup", "the response is not a backup (is it the admin API?)")
		}
		groups.Store(uint64(o.Groups))
		if err := to.Put(ctx, path.Join(folder, o.Name), o.Data); err != nil {
			return err
		}
		done.Store(uint64(o.GroupsDone))
		written.Add(uint64(len(o.Data)))
		return nil
	})
	stop()
	if err != nil {
		return err
	}
	if err := api.BackupStored(ctx); err != nil {
		fmt.Fprintf(g.err, "the backup is complete, but `cairn doctor` will not know of it: %v\n", err)
	}
	fmt.Fprintln(g.err, "a restore needs the cluster key; check your copy of it with `cairn backup verify`")
	url = to.Where(path.Join(folder, m.ID))
	return g.result(struct {
		URL string `json:"url"`
		*client.BackupManifest
	}{url, m}, url)
}

func newBackupVerifyCommand(g *global) *cobra.Command {
	var f backupFlags
	c := &cobra.Command{
		Use:     "verify BACKUP --key-file FILE",
		Short:   "Check that a backup is complete and that the key decrypts it",
		Example: "  cairn backup verify /mnt/backups/meta-20261225-040000-K3QZ7TWA --key-file cluster.key",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			b, err := f.open(c.Context(), args[0])
			if err != nil {
				return err
			}
			stop := followBackup(g.err, b)
			err = b.Verify(c.Context())
			stop()
			if err != nil {
				return err
			}
			return g.result(backedUp{args[0], &b.Manifest}, fmt.Sprintf("%s of cluster %s is complete and undamaged", b.ID, b.Cluster))
		},
	}
	f.add(c)
	return c
}
