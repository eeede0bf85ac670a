package cli

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

func newFSDuCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "du NAME[:/PATH]", Short: "Tell how much is in a shared filesystem, or below a path of it",
		Long: `Tell how much is in a shared filesystem, or below a path of it, at once: directories
know what is below them. Holes do not count. A file with several names counts where
it was made, or last moved by its name there.`,
		Example: "  cairn fs du home:/alice/photos", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			api, err := g.client()
			if err != nil {
				return err
			}
			name, path, _ := strings.Cut(args[0], ":")
			var s admin.Space
			if err := api.get(c.Context(), fsPath(name)+"/space?path="+url.QueryEscape(path), &s); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, s)
			}
			fmt.Fprintf(g.out, "%s in %d inodes", size(s.Bytes), s.Inodes)
			if s.Limits != (admin.Limits{}) {
				fmt.Fprintf(g.out, "; limits: %s, %s", limited(s.MaxBytes, size), limited(s.MaxInodes, count))
			}
			_, err = fmt.Fprintln(g.out)
			return err
		},
	}
}

func count(n uint64) string { return fmt.Sprint(n) }

// limited tells a limit, which may be none.
func limited(n uint64, tell func(uint64) string) string {
	if n == 0 {
		return "any"
	}
	return tell(n)
}

func newFSLimitCommand(g *global) *cobra.Command {
	var data string
	var inodes uint64
	var uid uint32
	c := &cobra.Command{
		Use: "limit NAME[:/PATH]", Short: "Limit a shared filesystem, a directory in it, or what a user has there",
		Long: `Limit how much there may be in a shared filesystem, below a directory of it, or of one
user's files, whoever mounts it. What is there stays. Who wants more is told "Disk quota
exceeded", or "No space left on device" by the limit of the filesystem. Of --data and
--inodes, the one that is left out does not change.`,
		Example: "  cairn fs limit home:/alice --data 100GiB\n  cairn fs limit home --uid 1000 --inodes 1000000\n  cairn fs limit home --data 0",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			name, path, _ := strings.Cut(args[0], ":")
			q := admin.LimitChange{Path: path}
			if c.Flags().Changed("uid") {
				q.UID = &uid
			}
			if c.Flags().Changed("inodes") {
				q.MaxInodes = &inodes
			}
			if data != "" {
				most := uint64(0)
				if data != "0" {
					gib, err := parseSize(data)
					if err != nil {
						return err
					}
					most = uint64(gib) << 30
				}
				q.MaxBytes = &most
			}
			if q.MaxBytes == nil && q.MaxInodes == nil {
				return usagef("say what to limit, --data or --inodes (see `%s --help`)", c.CommandPath())
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			var ok admin.OK
			if err := api.patch(c.Context(), fsPath(name)+"/limits", &q, &ok); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, ok)
			}
			_, err = fmt.Fprintln(g.out, "limited "+args[0])
			return err
		},
	}
	c.Flags().StringVar(&data, "data", "", "how much data there may be, as in 10GiB or 2TiB; 0: any")
	c.Flags().Uint64Var(&inodes, "inodes", 0, "how many files and directories there may be; 0: any")
	c.Flags().Uint32Var(&uid, "uid", 0, "limit what this user's files take in the whole filesystem")
	return c
}

func newFSUsersCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "users NAME", Short: "List who has files in a shared filesystem, and how much",
		Example: "  cairn fs users home", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return list(g, c, fsPath(args[0])+"/users", "UID\tDATA\tLIMIT\tINODES\tLIMIT", func(u *admin.UserSpace) string {
				return fmt.Sprintf("%d\t%s\t%s\t%d\t%s", u.UID, size(u.Bytes), limited(u.MaxBytes, size), u.Inodes, limited(u.MaxInodes, count))
			})
		},
	}
}
