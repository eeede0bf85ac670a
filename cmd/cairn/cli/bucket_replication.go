package cli

import (
	"cmp"
	"context"
	"fmt"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newBucketReplicationCommand(g *global) *cobra.Command {
	var retry bool
	c := &cobra.Command{
		Use: "replication BUCKET", Short: "Show a bucket's replication backlog and lag per destination",
		Long: `Show, for each replication destination of a bucket, the backlog and its age, the
numbers of completed and failed operations, and the last error. To configure
replication, use "aws s3api put-bucket-replication".`,
		Example: "  cairn bucket replication photos\n  cairn bucket replication photos --retry", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			if retry {
				return retryReplication(c.Context(), g, api, args[0])
			}
			return runBucketReplication(c.Context(), g, api, args[0])
		}),
	}
	c.Flags().BoolVar(&retry, "retry", false, "queue all versions whose replication has failed again")
	return c
}

func retryReplication(ctx context.Context, g *global, api *cluster, name string) error {
	var total client.RetriedReplication
	for said := time.Now(); ; {
		part, err := api.RetryReplication(ctx, name, total.Next)
		if err != nil {
			return err
		}
		total = client.RetriedReplication{Scanned: total.Scanned + part.Scanned, Queued: total.Queued + part.Queued, Next: part.Next}
		text := fmt.Sprintf("queued %d of %s again", total.Queued, counted(total.Scanned, "version"))
		if total.Next == "" {
			return g.result(total, text)
		}
		if time.Since(said) > 2*time.Second {
			said = time.Now()
			fmt.Fprintln(g.err, text, "so far")
		}
	}
}

func runBucketReplication(ctx context.Context, g *global, api *cluster, name string) error {
	s, err := api.BucketReplication(ctx, name)
	if err != nil {
		return err
	}
	return writeEither(g, s, renderReplication(s))
}

func renderReplication(s *client.BucketReplication) string {
	w := &textBuffer{}
	printTable(w, func(tw *tabwriter.Writer) {
		fmt.Fprintln(tw, "DESTINATION\tPENDING\tBYTES\tLAG\tCOMPLETED\tFAILED\tEXISTING")
		for _, d := range s.Destinations {
			fmt.Fprintf(tw, "%s\t%d\t%s\t%s\t%d\t%d\t%s\n", d.ARN, d.PendingOperations, size(uint64(d.PendingBytes)),
				d.Latency.Duration(), d.Completed, d.Failed, cmp.Or(d.Existing, "-"))
		}
	})
	for _, d := range s.Destinations {
		if d.RetryError != "" {
			fmt.Fprintf(w, "\n%s is being retried:\n  %s\n", d.ARN, d.RetryError)
		}
		if d.LastFailure != "" {
			fmt.Fprintf(w, "\n%s last rejected an operation with:\n  %s\n  After you fix the cause, repeat this command with --retry.\n", d.ARN, d.LastFailure)
		}
	}
	return w.String()
}
