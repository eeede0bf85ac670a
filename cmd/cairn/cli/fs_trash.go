package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

func newFSTrashCommand(g *global) *cobra.Command {
	empty := false
	c := &cobra.Command{
		Use: "trash NAME", Short: "List the removed files of a shared filesystem that can be restored",
		Example: "  cairn fs trash home\n  cairn fs trash home --empty", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			path := fsPath(args[0]) + "/trash"
			if empty {
				return g.remove(c, path, "the trash of "+args[0])
			}
			return list(g, c, path, "REMOVED\tTYPE\tDATA\tPATH", func(f *admin.RemovedFile) string {
				return strings.Join([]string{f.Removed.Format(time.RFC3339), f.Type, size(f.Bytes), plain(f.Path)}, "\t")
			})
		},
	}
	c.Flags().BoolVar(&empty, "empty", false, "give its space back; nothing in it can be restored then")
	return c
}

func newFSRestoreCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "restore NAME PATH", Short: "Put back what was removed from a shared filesystem",
		Long: `Put back what was last removed at a path, with the directories above it. With a
directory comes all that was removed from it, of each name the newest. A name that
is taken is not replaced.`,
		Example: "  cairn fs restore home /alice/photos", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			api, err := g.client()
			if err != nil {
				return err
			}
			var r admin.Restored
			if err := api.post(c.Context(), fsPath(args[0])+"/restore", &admin.RestoreRequest{Path: args[1]}, &r); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, r)
			}
			_, err = fmt.Fprintf(g.out, "restored %d files and directories\n", r.Inodes)
			return err
		},
	}
}
