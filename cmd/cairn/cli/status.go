package cli

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

func newStatusCommand(g *global) *cobra.Command {
	var watch time.Duration
	c := &cobra.Command{
		Use:   "status",
		Short: "Show the cluster's health",
		Long: `Show the state of every zone, node and disk, the failures that data and metadata can
still survive, the progress of background work, and each current problem with a
suggested fix.`,
		Example: "  cairn status\n  cairn status --watch 2s\n  cairn status --json | jq .verdict",
		Args:    cobra.NoArgs,
		RunE:    g.connected(func(c *cobra.Command, api *cluster, _ []string) error { return runStatus(c.Context(), g, api, watch) }),
	}
	c.Flags().DurationVar(&watch, "watch", 0, "refresh at this interval until interrupted (default print once)")
	return c
}

func runStatus(ctx context.Context, g *global, api *cluster, watch time.Duration) error {
	p := newPaint(g.out)
	for {
		s, err := api.Status(ctx)
		if err != nil {
			return err
		}
		if err := showStatus(g, p, s, watch > 0); err != nil || watch <= 0 {
			return err
		}
		if retry.Sleep(ctx, watch) != nil {
			return nil
		}
	}
}

// showStatus writes one status; one that is watched on a terminal replaces the
// one before.
func showStatus(g *global, p paint, s *client.Status, again bool) error {
	if g.json {
		return writeJSON(g.out, s)
	}
	if again && bool(p) {
		if _, err := io.WriteString(g.out, "\x1b[H\x1b[2J"); err != nil {
			return err
		}
	}
	_, err := io.WriteString(g.out, renderStatus(s, p))
	return err
}

// verdictWord colours a verdict.
func verdictWord(p paint, v client.Verdict) string {
	switch v {
	case client.VerdictHealthy:
		return p.green(string(v))
	case client.VerdictUnavailable:
		return p.red(string(v))
	}
	return p.yellow(string(v))
}

func severityWord(p paint, s client.Severity) string {
	word := fmt.Sprintf("%-8s", s)
	switch s {
	case client.SeverityCritical:
		return p.red(word)
	case client.SeverityWarning:
		return p.yellow(word)
	}
	return word
}
