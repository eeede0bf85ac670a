package cli

import (
	"cmp"
	"context"
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newBucketReplicationCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "replication BUCKET", Short: "Show a bucket's replication backlog and lag per destination",
		Long: `Show, for each replication destination of a bucket, the backlog and its age, the
numbers of completed and failed operations, and the last error. To configure
replication, use "aws s3api put-bucket-replication".`,
		Example: "  cairn bucket replication photos\n  cairn bucket replication photos --json", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error { return runBucketReplication(c.Context(), g, args[0]) },
	}
}

func runBucketReplication(ctx context.Context, g *global, name string) error {
	api, err := g.client()
	if err != nil {
		return err
	}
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
			fmt.Fprintf(w, "\n%s last rejected an operation with:\n  %s\n  After you fix the cause, resend it with an S3ReplicateObject batch job.\n", d.ARN, d.LastFailure)
		}
	}
	return w.String()
}
