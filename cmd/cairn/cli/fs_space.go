package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newFSDuCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "du NAME[:/PATH]", Short: "Show the space used by a filesystem or directory",
		Long: `Show the space used by a shared filesystem or by a directory in it. The result is
immediate, because each directory stores the totals of its tree. Holes are not
counted. A file with several hard links is counted in the directory where it was
created, or to which that link was last moved.`,
		Example: "  cairn fs du home:/alice/photos", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			name, path, _ := strings.Cut(args[0], ":")
			s, err := api.PathUsage(c.Context(), name, path)
			if err != nil {
				return err
			}
			text := treeSize(s.Bytes, s.Inodes)
			if s.FileLimits != (client.FileLimits{}) {
				text += fmt.Sprintf("; limits: %s, %s", limited(s.MaxBytes, size), limited(s.MaxInodes, count))
			}
			return g.result(s, text)
		}),
	}
}

func count(n uint64) string { return fmt.Sprint(n) }

// limited tells a limit, which may be none.
func limited(n uint64, tell func(uint64) string) string {
	if n == 0 {
		return "none"
	}
	return tell(n)
}

func newFSLimitCommand(g *global) *cobra.Command {
	var data string
	var inodes uint64
	var uid uint32
	c := &cobra.Command{
		Use: "limit NAME[:/PATH]", Short: "Set the quota of a filesystem, directory or user",
		Long: `Set a quota on a shared filesystem, on a directory tree in it, or on one user's
files. The quota applies to all mounts, and existing data is kept. A write beyond a
directory or user quota fails with "Disk quota exceeded"; beyond the filesystem's
quota it fails with "No space left on device".`,
		Example: "  cairn fs limit home:/alice --data 100GiB\n  cairn fs limit home --uid 1000 --inodes 1000000\n  cairn fs limit home --data 0",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			name, path, _ := strings.Cut(args[0], ":")
			q := client.FileLimitsUpdate{Path: path}
			if c.Flags().Changed("uid") {
				q.UID = &uid
			}
			if c.Flags().Changed("inodes") {
				q.MaxInodes = &inodes
			}
			if data != "" {
				most, err := parseBytes(data)
				if err != nil {
					return err
				}
				q.MaxBytes = new(uint64(most))
			}
			if q.MaxBytes == nil && q.MaxInodes == nil {
				return usagef("--data or --inodes is required (see `%s --help`)", c.CommandPath())
			}
			return g.act("set the quota of "+args[0], func(api *cluster) error { return api.UpdateFileLimits(c.Context(), name, q) })
		},
	}
	c.Flags().StringVar(&data, "data", "", "maximum size, such as 10GiB; 0 means no limit (default unchanged)")
	c.Flags().Uint64Var(&inodes, "inodes", 0, "maximum files and directories; 0 means no limit (default unchanged)")
	c.Flags().Uint32Var(&uid, "uid", 0, "limit this user's files in the whole filesystem (default limit the path)")
	return c
}

func newFSUsersCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "users NAME", Short: "List usage and quotas by user",
		Example: "  cairn fs users home", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			fetch := func(api *cluster) ([]client.UserUsage, error) { return api.ListUserUsage(c.Context(), args[0]) }
			return list(g, fetch, "UID\tDATA\tLIMIT\tINODES\tLIMIT", func(u *client.UserUsage) string {
				return fmt.Sprintf("%d\t%s\t%s\t%d\t%s", u.UID, size(u.Bytes), limited(u.MaxBytes, size), u.Inodes, limited(u.MaxInodes, count))
			})
		},
	}
}
