package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

func newCACommand(g *global) *cobra.Command {
	c := group("ca", "Show or replace the cluster's certificate authority")
	c.Example = "  cairn ca show"
	c.AddCommand(newCAShowCommand(g), newCARotateCommand(g))
	return c
}

func newCAShowCommand(g *global) *cobra.Command {
	var pem bool
	c := &cobra.Command{
		Use: "show", Short: "Show the CA's fingerprint and expiry", Example: "  cairn ca show\n  cairn ca show --pem > cairn-ca.pem", Args: cobra.NoArgs,
		RunE: g.connected(func(c *cobra.Command, api *cluster, _ []string) error {
			ca, err := api.GetCA(c.Context())
			if err != nil {
				return err
			}
			if pem {
				return writeEither(g, ca, ca.PEM)
			}
			return writeEither(g, ca, renderCA(ca))
		}),
	}
	c.Flags().BoolVar(&pem, "pem", false, "print the certificate")
	return c
}

func renderCA(ca *client.CA) string {
	text := fmt.Sprintf("fingerprint  %s\nexpires      %s\n", ca.Fingerprint, ca.Expires.Format(time.RFC3339))
	if ca.Rotating {
		text += "rotation     waiting for " + orDash(strings.Join(ca.Waiting, ", ")) + "\n"
	}
	return text
}

func newCARotateCommand(g *global) *cobra.Command {
	var force, detach bool
	c := &cobra.Command{
		Use: "rotate", Short: "Replace the CA and all node certificates, without downtime",
		Long: `Create a new CA, give every node a certificate from it, and then stop trusting the
former one. A node that is down holds up the last step. The nodes finish by themselves
if the command is interrupted.

Mounts, contexts and Prometheus keep working with the fingerprint or certificate of
one of the last three CAs. Give them the new one when you can.`,
		Example: "  cairn ca rotate", Args: cobra.NoArgs,
		RunE: g.connected(func(c *cobra.Command, api *cluster, _ []string) error {
			ca, err := api.RotateCA(c.Context(), force)
			if err == nil && !detach {
				ca, err = g.awaitRotation(c.Context(), api)
			}
			if err != nil {
				return err
			}
			return writeEither(g, ca, renderCA(ca))
		}),
	}
	c.Flags().BoolVar(&force, "force", false, "has no effect since release 0.4.0")
	c.Flags().BoolVar(&detach, "detach", false, "return without waiting for the nodes")
	return c
}

func (g *global) awaitRotation(ctx context.Context, api *cluster) (*client.CA, error) {
	for said := []string(nil); ; {
		ca, err := api.GetCA(ctx)
		if err != nil || !ca.Rotating {
			return ca, err
		}
		if len(ca.Waiting) > 0 && !slices.Equal(ca.Waiting, said) {
			fmt.Fprintf(g.err, "waiting for %s\n", strings.Join(ca.Waiting, ", "))
			said = ca.Waiting
		}
		if err := retry.Sleep(ctx, 500*time.Millisecond); err != nil {
			return nil, err
		}
	}
}
