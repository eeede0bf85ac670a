package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/blockapi/transfer"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

func newVolumeExportCommand(g *global) *cobra.Command {
	var f archiveFlags
	plain := false
	c := &cobra.Command{
		Use: "export VOLUME@SNAPSHOT s3://BUCKET/PREFIX", Short: "Export a snapshot to any S3 store",
		Long: `Export a snapshot to any S3 store. If the volume was exported there before, only the
changes are read and sent. An interrupted export resumes when you run the command
again. Credentials for the store come from AWS_ACCESS_KEY_ID and
AWS_SECRET_ACCESS_KEY, AWS_PROFILE or ~/.aws, as for the AWS CLI.

With --key-file, the data is encrypted before upload. Generate a key with "openssl
rand -hex 32 > FILE". The export cannot be read without it.`,
		Example: "  cairn volume export db@$(cairn volume snapshot db) s3://backups/cairn --key-file backup.key", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			volume, id, ok := strings.Cut(args[0], "@")
			if !ok || id == "" {
				return usagef("%q names no snapshot; write VOLUME@SNAPSHOT, as `cairn volume snapshots` lists them", args[0])
			}
			archive, more, err := f.open(c.Context(), args[1])
			if err != nil {
				return err
			}
			if more != "" {
				return usagef("an export is named after its snapshot: remove %s from the URL", more)
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			src := &source{chunks: chunks{api, id}}
			snap, err := src.find(c.Context(), volume)
			if err != nil {
				return err
			}
			if snap.Encrypted && f.key == nil && !plain {
				return usagef("%s is encrypted: encrypt the export with --key-file, or allow plaintext with --plain", volume)
			}
			return g.export(c.Context(), archive, snap, src)
		},
	}
	f.add(c)
	c.Flags().BoolVar(&plain, "plain", false, "allow exporting an encrypted volume as plaintext")
	return c
}

// exportResult is what is told of an export.
type exportResult struct {
	transfer.Snapshot
	Read int64 `json:"read_bytes"`
	Sent int64 `json:"sent_bytes"`
}

func (g *global) export(ctx context.Context, archive *transfer.Archive, snap *transfer.Snapshot, src *source) error {
	var p transfer.Progress
	stop := follow(g.err, "export "+snap.ID, snap.SizeGiB, &p)
	err := archive.Export(ctx, *snap, src, &p)
	stop()
	if err != nil {
		return err
	}
	return g.resultf(exportResult{*snap, p.Read.Load(), p.Sent.Load()},
		"exported %s of %s: %s read, %s sent", snap.ID, cmp.Or(snap.Name, snap.Volume), size(uint64(p.Read.Load())), size(uint64(p.Sent.Load())))
}

// find returns the snapshot, which must be one of a volume.
func (s *source) find(ctx context.Context, volume string) (_ *transfer.Snapshot, err error) {
	if s.snapshots, err = s.api.ListSnapshots(ctx, ""); err != nil {
		return nil, err
	}
	named := func(x client.Snapshot) bool {
		return (x.ID == s.id || x.Name == s.id) && (x.VolumeName == volume || x.Volume == volume)
	}
	i := slices.IndexFunc(s.snapshots, named)
	if i < 0 {
		return nil, &store.Error{Op: "find snapshot", Kind: store.KindNotFound, Resource: volume + "@" + s.id, Hint: "see `cairn volume snapshots`"}
	}
	if slices.ContainsFunc(s.snapshots[i+1:], named) {
		return nil, &store.Error{Op: "find snapshot", Kind: store.KindConflict, Resource: volume + "@" + s.id, Hint: "several snapshots have this name; use an ID"}
	}
	s.id = s.snapshots[i].ID
	if x := &s.snapshots[i]; x.State != "completed" {
		return nil, &store.Error{Op: "export snapshot", Kind: store.KindConflict, Resource: s.id, Err: fmt.Errorf("it is %s", x.State), Hint: "if it is pending, retry when it has completed"}
	}
	return exported(&s.snapshots[i]), nil
}

// exported is how an archive describes a snapshot.
func exported(s *client.Snapshot) *transfer.Snapshot {
	return &transfer.Snapshot{
		ID: s.ID, Volume: s.Volume, Name: s.VolumeName, Taken: s.Created, SizeGiB: s.SizeGiB, Encrypted: s.Key != "", Description: s.Description,
	}
}
