package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

func newFSReplicateCommand(g *global) *cobra.Command {
	var q admin.FilesystemReplicationRequest
	end := false
	c := &cobra.Command{
		Use: "replicate NAME", Short: "Copy a shared filesystem to another one all the time, or end that",
		Long: `Copy a shared filesystem to a new one all the time. Everybody sees the replica as the
original was a minute or two ago, at one moment, and nobody can change it. When the
replication is ended, the replica is a filesystem like any other. See how it fares
with "cairn fs show".`,
		Example: "  cairn fs replicate home --to home-copy\n  cairn fs replicate home --end", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if end == (q.To != "") {
				return usagef("say where to, with --to, or --end (see `%s --help`)", c.CommandPath())
			}
			path := fsPath(args[0]) + "/replication"
			if end {
				return g.remove(c, path, "the replication of "+args[0])
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			var r admin.FilesystemReplication
			if err := api.post(c.Context(), path, &q, &r); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, r)
			}
			_, err = fmt.Fprintf(g.out, "%s is being copied to %s\n", r.From, r.To)
			return err
		},
	}
	c.Flags().StringVar(&q.To, "to", "", "the replica: a filesystem that is made now, or was not used yet")
	c.Flags().BoolVar(&end, "end", false, "make the replica a filesystem of its own; NAME is either of the two")
	return c
}

// replicationRows tell how the replication fares that the filesystem name belongs to.
func replicationRows(name string, r *admin.FilesystemReplication) [][2]string {
	what, other := "replicated to", r.To
	if name == r.To {
		what, other = "replica of", r.From
	}
	if other == "" {
		other = "a filesystem that is gone"
	}
	shown := "copied for the first time"
	if r.RecoveryPoint != nil {
		shown = "as of " + r.RecoveryPoint.Format(time.RFC3339)
	}
	rows := [][2]string{{what, other + ", " + shown}}
	switch {
	case r.Ending:
		rows = append(rows, [2]string{"replication", "is being ended"})
	case r.Waits != "":
		rows = append(rows, [2]string{"replication", plain("waits: " + r.Waits)})
	}
	if left := "about " + size(r.LeftBytes); r.LeftChanges > 0 {
		rows = append(rows, [2]string{"left to copy", fmt.Sprintf("%s in %d changes", left, r.LeftChanges)})
	} else if r.LeftBytes > 0 {
		rows = append(rows, [2]string{"left to copy", left})
	}
	return rows
}
