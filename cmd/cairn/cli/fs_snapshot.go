package cli

import (
	"fmt"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

func newFSSnapshotCommand(g *global) *cobra.Command {
	var q admin.FilesystemSnapshotRequest
	c := &cobra.Command{
		Use: "snapshot NAME", Short: "Take a snapshot of a filesystem and print its name",
		Long: `Take a snapshot of a shared filesystem while it is in use. The time that this takes
does not depend on the filesystem's size. Every mount shows the snapshot read-only
under .snapshots, a hidden directory in its root. Writes to files that have been
neither closed nor synced may be missing from it.`,
		Example: "  cairn fs snapshot home --name before-upgrade\n  cp -a /srv/home/.snapshots/before-upgrade/alice /srv/home/alice.old", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			api, err := g.client()
			if err != nil {
				return err
			}
			var s admin.FilesystemSnapshot
			if err := api.post(c.Context(), fsPath(args[0])+"/snapshots", &q, &s); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, s)
			}
			_, err = fmt.Fprintln(g.out, plain(s.Name))
			return err
		},
	}
	c.Flags().StringVar(&q.Name, "name", "", "name of the snapshot (default the current UTC time)")
	return c
}

func newFSSnapshotsCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "snapshots NAME", Short: "List a filesystem's snapshots", Example: "  cairn fs snapshots home", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return list(g, c, fsPath(args[0])+"/snapshots", "SNAPSHOT\tTAKEN\tDATA\tINODES", func(s *admin.FilesystemSnapshot) string {
				return fmt.Sprintf("%s\t%s\t%s\t%d", plain(s.Name), s.Created.Format(time.RFC3339), size(s.Bytes), s.Inodes)
			})
		},
	}
}

// fsSnapshotPath is where the API has a snapshot.
func fsSnapshotPath(filesystem, snapshot string) string {
	return fsPath(filesystem) + "/snapshots/" + url.PathEscape(snapshot)
}
