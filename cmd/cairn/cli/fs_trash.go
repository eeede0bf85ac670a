package cli

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newFSTrashCommand(g *global) *cobra.Command {
	empty := false
	c := &cobra.Command{
		Use: "trash NAME", Short: "List deleted files that can be restored",
		Example: "  cairn fs trash home\n  cairn fs trash home --empty", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if empty {
				return g.remove("the trash of "+args[0], func(api *cluster) error { return api.EmptyTrash(c.Context(), args[0]) })
			}
			fetch := func(api *cluster) ([]client.TrashEntry, error) { return api.ListTrash(c.Context(), args[0]) }
			return list(g, fetch, "REMOVED\tTYPE\tDATA\tPATH", func(f *client.TrashEntry) string {
				return strings.Join([]string{f.Removed.Format(time.RFC3339), f.Type, size(f.Bytes), plain(f.Path)}, "\t")
			})
		},
	}
	c.Flags().BoolVar(&empty, "empty", false, "empty the trash permanently and release its space")
	return c
}
