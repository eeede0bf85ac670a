package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

func newFSModifyCommand(g *global) *cobra.Command {
	var q admin.FilesystemChange
	days, policy := 0, ""
	c := &cobra.Command{
		Use: "modify NAME", Short: "Set the trash, the throughput, the lifecycle and the backup policy of a shared filesystem",
		Long: `Set for how long removed files of a shared filesystem can be restored, in days; 0 is not
at all. They take space until then. It holds for what was removed before, too.

The throughput of all mounts together is elastic, which is as much as there is; a number
of MiB/s; or bursting: 50 MiB/s for each TiB of data, and more for a while. What they
read counts a third. It holds at once.

The lifecycle says after how many days without use files move to tiers that take less
space, and whether they move back when they are used; see docs/files/mount.md.

With --backup on, a snapshot is taken every day and kept for 35. These are in the cluster
and go with the filesystem; "cairn fs export" makes a backup that outlives both.`,
		Example: "  cairn fs modify home --trash 7\n  cairn fs modify home --throughput 100\n  cairn fs modify home --lifecycle ia=30,archive=90,back\n  cairn fs modify home --backup on", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if c.Flags().Changed("trash") {
				q.TrashDays = &days
			}
			if c.Flags().Changed("backup") {
				on := policy == "on"
				if !on && policy != "off" {
					return usagef("--backup is on or off, not %q", policy)
				}
				q.Backup = &on
			}
			if q == (admin.FilesystemChange{}) {
				return usagef("say what to change (see `%s --help`)", c.CommandPath())
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			var ok admin.OK
			if err := api.patch(c.Context(), fsPath(args[0]), &q, &ok); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, ok)
			}
			if q.TrashDays != nil {
				fmt.Fprintf(g.out, "what is removed from %s can be restored for %d days\n", args[0], days)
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
	c.Flags().IntVar(&days, "trash", 0, "days in the trash")
	c.Flags().StringVar(&q.Throughput, "throughput", "", "MiB/s, bursting or elastic")
	c.Flags().StringVar(&q.Lifecycle, "lifecycle", "", "none, or some of ia=DAYS,archive=DAYS,back")
	c.Flags().StringVar(&policy, "backup", "", "on or off: a snapshot every day, kept for 35")
	return c
}
