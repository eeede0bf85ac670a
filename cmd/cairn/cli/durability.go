package cli

import (
	"context"
	"fmt"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

// durabilityRates are the flags of `cairn durability`, by the name that the admin
// API has for them.
var durabilityRates = []struct{ flag, param, help string }{
	{"afr", "afr", "annual failure rate of a disk (default 0.02)"},
	{"bit-rot", "bit_rot", "silent corruptions per shard and year (default 0.001)"},
	{"scrub", "scrub", "interval in which every shard is verified; 0 means never (default 336h)"},
	{"disk-repair", "disk_repair", "mean time to rebuild a failed disk (default 6h)"},
	{"zone-destroyed", "zone_destroyed", "annual probability that a zone is destroyed (default 0.0001)"},
	{"zone-repair", "zone_repair", "mean time to rebuild a destroyed zone (default 30h)"},
}

func newDurabilityCommand(g *global) *cobra.Command {
	rates := map[string]*string{}
	c := &cobra.Command{
		Use:   "durability",
		Short: "Estimate the annual probability of data loss",
		Long: `Compute the probability of losing a blob within a year, using an exact Markov chain
over this cluster's erasure codes and topology. The report also lists the risks that
the model ignores. The default rates are published averages; use the flags to supply
your own.`,
		Example: "  cairn durability\n  cairn durability --afr 0.04 --disk-repair 12h",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			q := url.Values{}
			for _, r := range durabilityRates {
				if c.Flags().Changed(r.flag) {
					q.Set(r.param, *rates[r.param])
				}
			}
			return runDurability(c.Context(), g, q)
		},
	}
	for _, r := range durabilityRates {
		rates[r.param] = c.Flags().String(r.flag, "", r.help)
	}
	return c
}

func runDurability(ctx context.Context, g *global, rates url.Values) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	var d admin.Durability
	if err := api.get(ctx, "/v1/durability?"+rates.Encode(), &d); err != nil {
		return err
	}
	if g.json {
		return writeJSON(g.out, d)
	}
	_, err = fmt.Fprint(g.out, d.Text)
	return err
}
