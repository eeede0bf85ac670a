package cli

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newNodeTokenCommand(g *global) *cobra.Command {
	var life time.Duration
	var once bool
	c := &cobra.Command{
		Use:     "token",
		Short:   "Create a join token for new nodes",
		Example: "  cairn node token --valid 1h --single-use | ssh b1 cairn join - --config /etc/cairn/node.yaml --once",
		Args:    cobra.NoArgs,
		RunE: g.connected(func(c *cobra.Command, api *cluster, _ []string) error {
			create := (*client.Client).CreateJoinToken
			if once {
				create = (*client.Client).CreateSingleUseJoinToken
			}
			t, err := create(api.Client, c.Context(), life)
			if err != nil {
				return err
			}
			return g.result(t, t.Token)
		}),
	}
	c.Flags().DurationVar(&life, "valid", 24*time.Hour, "lifetime of the token")
	c.Flags().BoolVar(&once, "single-use", false, "admit only one node")
	c.AddCommand(newTokenRevokeCommand(g))
	return c
}

func newTokenRevokeCommand(g *global) *cobra.Command {
	var all bool
	c := &cobra.Command{
		Use: "revoke {TOKEN | - | --all}", Short: "Revoke a join token, or all of them",
		Long:    `Revoke a join token, or all that exist. Nodes that have joined stay in the cluster.`,
		Example: "  cairn node token revoke --all", Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if all == (len(args) > 0) {
				return usagef("give either a token or --all (see `%s --help`)", c.CommandPath())
			}
			if all {
				return g.act("revoked all join tokens", func(api *cluster) error { return api.RevokeAllJoinTokens(c.Context()) })
			}
			token, err := g.readJoinToken(args, "")
			if err != nil {
				return err
			}
			return g.act("revoked the join token", func(api *cluster) error { return api.RevokeJoinToken(c.Context(), token) })
		},
	}
	c.Flags().BoolVar(&all, "all", false, "revoke every token, including the one that the first node printed")
	return c
}

func newMetricsCommand(g *global) *cobra.Command {
	var rotate bool
	token := &cobra.Command{
		Use: "token", Short: "Print the token with which Prometheus scrapes every node",
		Long:    `Print the bearer token that opens /metrics on every node, and nothing else. It also works without a quorum.`,
		Example: "  cairn metrics token > /etc/prometheus/cairn-token", Args: cobra.NoArgs,
		RunE: g.connected(func(c *cobra.Command, api *cluster, _ []string) error {
			t, err := api.MetricsToken(c.Context(), rotate)
			if err != nil {
				return err
			}
			return g.result(t, t.Token)
		}),
	}
	token.Flags().BoolVar(&rotate, "rotate", false, "replace the token first; the former one stops working")
	c := group("metrics", "Give Prometheus access to the metrics")
	c.Example = token.Example
	c.AddCommand(token)
	return c
}
