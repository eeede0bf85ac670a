package cli

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/blockapi/transfer"
)

func newExportsCommand(g *global) *cobra.Command {
	c := group("exports", "Manage exported snapshots in an S3 store")
	c.Example = "  cairn volume exports list s3://backups/cairn"
	c.AddCommand(newExportsListCommand(g), newExportsVerifyCommand(g), newExportsDeleteCommand(g), newExportsCleanCommand(g))
	return c
}

// withArchive completes c as a command whose argument is the URL of an archive, or of a snapshot in it.
func withArchive(c *cobra.Command, run func(ctx context.Context, archive *transfer.Archive, snapshot string) error) *cobra.Command {
	var f archiveFlags
	f.add(c)
	c.Args = cobra.ExactArgs(1)
	c.RunE = func(c *cobra.Command, args []string) error {
		archive, snapshot, err := f.open(c.Context(), args[0])
		if err != nil {
			return err
		}
		return run(c.Context(), archive, snapshot)
	}
	return c
}

func newExportsListCommand(g *global) *cobra.Command {
	c := &cobra.Command{
		Use: "list s3://BUCKET/PREFIX", Short: "List the exported snapshots in an S3 store",
		Example: "  cairn volume exports list s3://backups/cairn --key-file backup.key",
	}
	return withArchive(c, func(ctx context.Context, archive *transfer.Archive, _ string) error {
		all, err := archive.List(ctx)
		if err != nil {
			return err
		}
		return printList(g, all, "SNAPSHOT\tVOLUME\tTAKEN\tSIZE\tDATA\tSTATE\tDESCRIPTION", func(x *transfer.Entry) string {
			return fmt.Sprintf("%s\t%s\t%s\t%d GiB\t%s\t%s\t%s", plain(x.Export), plain(cmp.Or(x.Name, x.Volume)), x.Taken.Format(time.RFC3339), x.SizeGiB, size(uint64(x.Data)), x.State, plain(x.Description))
		})
	})
}

// nowhere is a target of which only the checks are wanted.
type nowhere struct{}

func (nowhere) Has(int) bool                             { return false }
func (nowhere) Write(context.Context, int, []byte) error { return nil }

func newExportsVerifyCommand(g *global) *cobra.Command {
	c := &cobra.Command{
		Use: "verify s3://BUCKET/PREFIX[/SNAPSHOT]", Short: "Read a whole exported snapshot and check it",
		Example: "  cairn volume exports verify s3://backups/cairn --key-file backup.key",
	}
	return withArchive(c, func(ctx context.Context, archive *transfer.Archive, snapshot string) error {
		x, err := archive.Find(ctx, snapshot)
		if err != nil {
			return err
		}
		var p transfer.Progress
		stop := follow(g.err, "verify "+plain(x.ID), x.SizeGiB, &p)
		err = archive.Import(ctx, x, nowhere{}, &p)
		stop()
		if err != nil {
			return err
		}
		return g.resultf(x, "%s is complete and undamaged", plain(x.Export))
	})
}

func newExportsDeleteCommand(g *global) *cobra.Command {
	c := &cobra.Command{
		Use: "delete s3://BUCKET/PREFIX/SNAPSHOT", Short: "Delete an exported snapshot, then clean the store",
		Long: `Delete an exported snapshot from an S3 store. Then delete the data that no other
snapshot there references, as "cairn volume exports clean" does.`,
		Example: "  cairn volume exports delete s3://backups/cairn/snap-00000000100000001",
	}
	return withArchive(c, func(ctx context.Context, archive *transfer.Archive, snapshot string) error {
		if snapshot == "" {
			return usagef("%s names no snapshot; see `cairn volume exports list`", c.Flags().Arg(0))
		}
		if err := archive.Delete(ctx, snapshot); err != nil {
			return err
		}
		return g.clean(ctx, archive)
	})
}

func newExportsCleanCommand(g *global) *cobra.Command {
	c := &cobra.Command{
		Use: "clean s3://BUCKET/PREFIX", Short: "Delete data that no exported snapshot references",
		Long: `Delete the data in an S3 store that no exported snapshot references: leftovers of
interrupted exports, and data that was too recent to delete with its snapshot. Data
from the last two days is kept, because a running export may need it.`,
		Example: "  cairn volume exports clean s3://backups/cairn",
	}
	return withArchive(c, func(ctx context.Context, archive *transfer.Archive, snapshot string) error {
		if snapshot != "" {
			return usagef("remove %s from the URL: clean always covers the whole prefix", snapshot)
		}
		return g.clean(ctx, archive)
	})
}

func (g *global) clean(ctx context.Context, archive *transfer.Archive) error {
	done, err := archive.Clean(ctx)
	if err != nil {
		return err
	}
	return g.resultf(done, "deleted %s, %s", counted(done.Objects, "object"), size(uint64(done.Bytes)))
}
