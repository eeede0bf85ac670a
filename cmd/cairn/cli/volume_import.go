package cli

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/blockapi/transfer"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

func newVolumeImportCommand(g *global) *cobra.Command {
	var at archiveFlags
	var f volumeFlags
	c := &cobra.Command{
		Use: "import s3://BUCKET/PREFIX[/SNAPSHOT] NAME", Short: "Create a volume from an exported snapshot",
		Long: `Create a volume from a snapshot that "cairn volume export" wrote to an S3 store,
from this cluster or another. Without SNAPSHOT, the newest one is imported, provided
that all snapshots there belong to one volume.

The volume appears when all its data has been imported. An interrupted import
resumes if you run the command again within three days. If the original was
encrypted, so is the new volume, with the default key or --key.`,
		Example: "  cairn volume import s3://backups/cairn db --key-file backup.key", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			archive, snapshot, err := at.open(c.Context(), args[0])
			if err != nil {
				return err
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			f.Name = args[1]
			if _, err := api.GetVolume(c.Context(), f.Name); !client.IsKind(err, client.KindNotFound) {
				if err == nil {
					err = &store.Error{Op: "import volume", Kind: store.KindExists, Resource: f.Name, Hint: "choose another name"}
				}
				return err
			}
			x, err := archive.Find(c.Context(), snapshot)
			if err != nil {
				return err
			}
			return g.importVolume(c, api, archive, x, &f)
		},
	}
	at.add(c)
	f.encryption(c)
	f.performance(c, false)
	return c
}

// importVolume copies a snapshot, makes the volume of the copy, and drops that.
func (g *global) importVolume(c *cobra.Command, api *cluster, archive *transfer.Archive, x *transfer.Entry, f *volumeFlags) error {
	ctx := c.Context()
	f.Encrypted = f.Encrypted || x.Encrypted
	upload := client.SnapshotUploadRequest{SizeGiB: x.SizeGiB, Encrypted: f.Encrypted, Key: f.Key}
	upload.Description = "import of " + x.Export
	// The same import finds what it has done already.
	upload.Token = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "import %q %q %v %q", x.Export, f.Name, f.Encrypted, f.Key)))
	made, err := api.StartSnapshotUpload(ctx, upload)
	if err != nil {
		return err
	}
	if made.State != "completed" {
		if err := g.fill(ctx, &target{chunks: chunks{api, made.ID}}, archive, x); err != nil {
			return err
		}
	}
	f.From, f.Encrypted, f.Key = made.ID, false, "" // it is as the snapshot
	if err := g.createVolume(c, f); err != nil {
		return err
	}
	return api.DeleteSnapshot(ctx, made.ID, client.DeleteSnapshotOptions{})
}

// fill copies what is missing, and completes the snapshot.
func (g *global) fill(ctx context.Context, t *target, archive *transfer.Archive, x *transfer.Entry) error {
	if err := t.resume(ctx); err != nil {
		return err
	}
	var p transfer.Progress
	stop := follow(g.err, "import "+x.ID, x.SizeGiB, &p)
	err := archive.Import(ctx, x, t, &p)
	stop()
	if err != nil {
		return err
	}
	return t.api.CompleteSnapshotUpload(ctx, t.id, int(t.blocks.Load()))
}
