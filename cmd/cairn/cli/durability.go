package cli

import (
	"context"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/units"
)

func newDurabilityCommand(g *global) *cobra.Command {
	var o client.DurabilityOptions
	c := &cobra.Command{
		Use:   "durability",
		Short: "Estimate the annual probability of data loss",
		Long: `Compute the probability of losing a blob or a Raft group within a year, using an exact
Markov chain over this cluster's erasure codes and voters. The report also lists the risks that
the model ignores. The default rates are published averages; use the flags to supply
your own.`,
		Example: "  cairn durability\n  cairn durability --afr 0.04 --disk-repair 12h",
		Args:    cobra.NoArgs,
		RunE:    g.connected(func(c *cobra.Command, api *cluster, _ []string) error { return runDurability(c.Context(), g, api, o) }),
	}
	rate := func(into **float64, name, usage string) {
		c.Flags().Func(name, usage, func(s string) error {
			v, err := strconv.ParseFloat(s, 64)
			*into = &v
			return err
		})
	}
	duration := func(into **time.Duration, name, usage string) {
		c.Flags().Func(name, usage, func(s string) error {
			v, err := units.ParseDuration(s)
			*into = &v
			return err
		})
	}
	rate(&o.AFR, "afr", "annual failure `rate` of a disk (default 0.02)")
	rate(&o.BitRot, "bit-rot", "`rate` of silent corruption per shard and year (default 0.001)")
	rate(&o.ZoneDestroyed, "zone-destroyed", "annual `probability` that a zone is destroyed (default 0.0001)")
	duration(&o.Scrub, "scrub", "`interval` in which every shard is verified; 0 means never (default 336h)")
	duration(&o.DiskRepair, "disk-repair", "mean `time` to rebuild a failed disk (default 6h)")
	duration(&o.ZoneRepair, "zone-repair", "mean `time` to rebuild a destroyed zone (default 30h)")
	return c
}

func runDurability(ctx context.Context, g *global, api *cluster, o client.DurabilityOptions) error {
	d, err := api.Durability(ctx, o)
	if err != nil {
		return err
	}
	return writeEither(g, d, d.Text)
}
