package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newFSReplicateCommand(g *global) *cobra.Command {
	var q client.FilesystemReplicationRequest
	end := false
	c := &cobra.Command{
		Use: "replicate NAME", Short: "Start or stop continuous replication to another filesystem",
		Long: `Continuously replicate a shared filesystem to a new one. The replica is read-only
and shows a consistent point-in-time state of the source, usually a minute or two
old. After --end, the replica is an ordinary writable filesystem. "cairn fs show"
reports the progress.`,
		Example: "  cairn fs replicate home --to home-copy\n  cairn fs replicate home --end", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if end == (q.To != "") {
				return usagef("use either --to or --end (see `%s --help`)", c.CommandPath())
			}
			if end {
				return g.remove("the replication of "+args[0], func(api *cluster) error { return api.StopFilesystemReplication(c.Context(), args[0]) })
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			r, err := api.StartFilesystemReplication(c.Context(), args[0], q)
			if err != nil {
				return err
			}
			return g.resultf(r, "replicating %s to %s", r.From, r.To)
		},
	}
	c.Flags().StringVar(&q.To, "to", "", "name of the replica, a new or unused filesystem (required unless --end)")
	c.Flags().BoolVar(&end, "end", false, "stop replicating and make the replica writable; NAME is either filesystem")
	return c
}

// replicationRows tell how the replication fares that the filesystem name belongs to.
func replicationRows(name string, r *client.FilesystemReplication) [][2]string {
	what, other := "replicated to", r.To
	if name == r.To {
		what, other = "replica of", r.From
	}
	if other == "" {
		other = "a deleted filesystem"
	}
	shown := "initial copy in progress"
	if r.RecoveryPoint != nil {
		shown = "as of " + r.RecoveryPoint.Format(time.RFC3339)
	}
	rows := [][2]string{{what, other + ", " + shown}}
	switch {
	case r.Ending:
		rows = append(rows, [2]string{"replication", "stopping"})
	case r.Blocker != "":
		rows = append(rows, [2]string{"replication", plain("waiting: " + r.Blocker)})
	}
	if left := "about " + size(r.PendingBytes); r.PendingChanges > 0 {
		rows = append(rows, [2]string{"left to copy", fmt.Sprintf("%s in %d changes", left, r.PendingChanges)})
	} else if r.PendingBytes > 0 {
		rows = append(rows, [2]string{"left to copy", left})
	}
	return rows
}
