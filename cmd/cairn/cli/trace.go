package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

func newTraceCommand(g *global) *cobra.Command {
	var query client.TraceQuery
	var count int
	c := &cobra.Command{
		Use:   "trace",
		Short: "Show requests to S3 and the other AWS APIs as they complete",
		Long: `Show the requests of all nodes as they complete, one on each line. It shows at most
200 each half second, so use --match or --errors on a busy cluster. Nodes record
requests only while somebody traces.`,
		Example: "  cairn trace --errors\n  cairn trace --match photos/2026 --count 10 --json",
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return runTrace(c.Context(), g, query, count) },
	}
	c.Flags().StringVar(&query.Match, "match", "", "a part of the operation, account, access key, address or BUCKET/KEY (default all)")
	c.Flags().BoolVar(&query.ErrorsOnly, "errors", false, "show only requests with status 400 or higher")
	c.Flags().IntVarP(&count, "count", "n", 0, "exit after this many requests (default run until interrupted)")
	return c
}

func runTrace(ctx context.Context, g *global, query client.TraceQuery, count int) error {
	query.Match = strings.TrimPrefix(query.Match, "s3://")
	if count < 0 {
		return usagef("--count must not be negative")
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	// Each node's requests arrive in order, so its newest one marks what was printed.
	printed, silent := map[string]time.Time{}, ""
	for {
		trace, err := api.Trace(ctx, query)
		if ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
		if now := strings.Join(trace.Silent, ", "); now != silent {
			silent = now
			if now != "" {
				fmt.Fprintf(g.err, "no requests from %s: down or starting\n", now)
			}
		}
		for _, r := range slices.Backward(trace.Requests) {
			if !r.Time.After(printed[r.Node]) {
				continue
			}
			printed[r.Node] = r.Time
			if err := printRequest(g, r); err != nil || count == 1 {
				return err
			}
			count--
		}
		if retry.Sleep(ctx, 500*time.Millisecond) != nil {
			return nil
		}
	}
}

func printRequest(g *global, r client.TracedRequest) error {
	if g.json {
		return json.NewEncoder(g.out).Encode(r)
	}
	line := fmt.Sprintf("%s %s %d %7.1f ms %s %s:%s", r.Time.Format("15:04:05.000"), r.Node, r.Status, r.Duration*1000, r.Account, r.Service, r.Operation)
	for _, text := range []string{r.Resource, r.Error} {
		if text != "" {
			line += " " + strconv.Quote(text)
		}
	}
	_, err := fmt.Fprintln(g.out, line)
	return err
}
