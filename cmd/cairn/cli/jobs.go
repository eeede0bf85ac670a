package cli

import (
	"cmp"
	"fmt"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newJobsCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "jobs", Short: "List the background jobs that fail, run or wait",
		Long: `List the background jobs of buckets, volumes, filesystems and accounts, with the node
that has each one and its last error or what it waits for. Failing jobs come first, and
are retried automatically. Idle resources have no jobs. For repair, scrub and garbage
collection, see cairn status.`,
		Example: "  cairn jobs\n  cairn jobs --json", Args: cobra.NoArgs,
		RunE: g.connected(func(c *cobra.Command, api *cluster, _ []string) error {
			list, err := api.BackgroundJobs(c.Context())
			if err != nil {
				return err
			}
			return writeEither(g, list, renderBackgroundJobs(list, time.Now()))
		}),
	}
}

func renderBackgroundJobs(list *client.BackgroundJobList, now time.Time) string {
	var b textBuffer
	printTable(&b, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, "JOB\tRESOURCE\tNODE\tSTATE\tRUNS\tWAITS FOR, OR ERROR")
		for _, j := range list.Jobs {
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", j.Job, plain(cmp.Or(j.Resource, "-")), j.Node, j.State, j.Timing(now), plain(j.Reason))
		}
	})
	fmt.Fprintln(&b, list.Summary())
	return b.String()
}
