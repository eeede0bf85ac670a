package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newFSSnapshotCommand(g *global) *cobra.Command {
	var q client.CreateFilesystemSnapshotRequest
	c := &cobra.Command{
		Use: "snapshot NAME", Short: "Take a snapshot of a filesystem and print its name",
		Long: `Take a snapshot of a shared filesystem while it is in use. The time that this takes
does not depend on the filesystem's size. Every mount shows the snapshot read-only
under .snapshots, a hidden directory in its root. Writes to files that have been
neither closed nor synced may be missing from it.`,
		Example: "  cairn fs snapshot home --name before-upgrade\n  cp -a /srv/home/.snapshots/before-upgrade/alice /srv/home/alice.old", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			s, err := api.CreateFilesystemSnapshot(c.Context(), args[0], q)
			if err != nil {
				return err
			}
			return g.result(s, plain(s.Name))
		}),
	}
	c.Flags().StringVar(&q.Name, "name", "", "name of the snapshot (default the current UTC time)")
	return c
}

var fsSnapshotListing = listing[client.FilesystemSnapshot]{
	fetch: func(q query) ([]client.FilesystemSnapshot, error) {
		return q.api.ListFilesystemSnapshots(q.ctx, q.arg(0))
	},
	heads: "SNAPSHOT\tTAKEN\tDATA\tINODES",
	row: func(s *client.FilesystemSnapshot) string {
		return fmt.Sprintf("%s\t%s\t%s\t%d", plain(s.Name), s.Created.Format(time.RFC3339), size(s.Bytes), s.Inodes)
	},
}

func newFSSnapshotsCommand(g *global) *cobra.Command {
	c := fsSnapshotListing.listCommand(g, "NAME", "List a filesystem's snapshots", "cairn fs snapshots home")
	c.Use = "snapshots NAME"
	return c
}
