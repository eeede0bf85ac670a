package cli

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// readyTimeout bounds one check.
const readyTimeout = 10 * time.Second

func newReadyCommand(g *global) *cobra.Command {
	var wait time.Duration
	var noS3 bool
	c := &cobra.Command{
		Use:   "ready",
		Short: "Check that the cluster serves clients, or wait until it does",
		Long: `Exit with 0 if the cluster has formed and every Raft group has a leader, and with 3
otherwise. A node that is selected by its directory must also have opened its S3 port.
Use it as a container's health check, and in scripts that start nodes. A degraded
cluster is ready; "cairn status" shows its health.`,
		Example: "  systemctl start cairn && cairn ready --wait 2m",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			for deadline := time.Now().Add(wait); ; {
				err := checkReady(c.Context(), g, !noS3)
				if err == nil {
					return writeEither(g, map[string]bool{"ready": true}, "ready\n")
				}
				if exitCode(err) != exitUnavailable || time.Now().After(deadline) {
					return err
				}
				if err := retry.Sleep(c.Context(), 250*time.Millisecond); err != nil {
					return err
				}
			}
		},
	}
	c.Flags().DurationVar(&wait, "wait", 0, "keep checking for this long (default: check once)")
	c.Flags().BoolVar(&noS3, "no-s3", false, "do not require the S3 port, for a node that has it disabled")
	return c
}

func checkReady(ctx context.Context, g *global, s3 bool) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	if err := api.Ready(ctx); err != nil {
		return err
	}
	if s3 && api.dir != "" && api.s3 == "" {
		return &store.Error{
			Op: "check readiness", Kind: store.KindUnavailable, Err: errors.New("the node does not serve S3 yet"),
			Hint: "try again, or pass --no-s3 if S3 is disabled",
		}
	}
	return nil
}
