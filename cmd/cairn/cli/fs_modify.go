package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newFSModifyCommand(g *global) *cobra.Command {
	var q client.FilesystemUpdate
	days, policy := 0, ""
	c := &cobra.Command{
		Use: "modify NAME", Short: "Change a filesystem's trash, throughput, lifecycle or daily snapshots",
		Long: `Change the settings of a shared filesystem.

--trash sets how many days deleted files stay restorable. They use space until then.
The setting also applies to files that are already in the trash.

--throughput limits all mounts together and takes effect immediately. It is a number
of MiB/s, elastic (no limit), or bursting (50 MiB/s per TiB stored, and more while
credits last). Reads count as one third of their size.

--lifecycle sets after how many days without access files move to tiers that use
less space, and whether they move back on access. See docs/files/space.md.

--backup on takes a snapshot every day and keeps it for 35 days. These snapshots are
stored in the cluster and deleted with the filesystem. For an independent copy, use
"cairn fs export".`,
		Example: "  cairn fs modify home --trash 7\n  cairn fs modify home --throughput 100\n  cairn fs modify home --lifecycle ia=30,archive=90,back\n  cairn fs modify home --backup on", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if c.Flags().Changed("trash") {
				q.TrashDays = &days
			}
			if c.Flags().Changed("backup") {
				on := policy == "on"
				if !on && policy != "off" {
					return usagef("--backup must be on or off, not %q", policy)
				}
				q.Backup = &on
			}
			if q == (client.FilesystemUpdate{}) {
				return usagef("no change was specified (see `%s --help`)", c.CommandPath())
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			if err := api.UpdateFilesystem(c.Context(), args[0], q); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, okResult)
			}
			if q.TrashDays != nil {
				fmt.Fprintf(g.out, "files deleted from %s can be restored for %s\n", args[0], counted(days, "day"))
			}
			if q.Throughput != "" {
				fmt.Fprintf(g.out, "set the throughput of %s\n", args[0])
			}
			if q.Lifecycle != "" {
				fmt.Fprintf(g.out, "set the lifecycle of %s\n", args[0])
			}
			if q.Backup != nil {
				fmt.Fprintf(g.out, "daily snapshots of %s are %s\n", args[0], policy)
			}
			return nil
		},
	}
	c.Flags().IntVar(&days, "trash", 0, "days to keep deleted files; 0 disables the trash (default unchanged)")
	c.Flags().StringVar(&q.Throughput, "throughput", "", "limit in MiB/s, bursting or elastic (default unchanged)")
	c.Flags().StringVar(&q.Lifecycle, "lifecycle", "", "tiering rules: none, or any of ia=DAYS,archive=DAYS,back (default unchanged)")
	c.Flags().StringVar(&policy, "backup", "", "daily snapshots, kept for 35 days: on or off (default unchanged)")
	return c
}
