package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newRetentionCommand(g *global) *cobra.Command {
	c := group("retention", "Manage retention rules for the recycle bin")
	c.Example = "  cairn volume retention create important --tag important=yes --days 30"
	c.AddCommand(newRetentionAddCommand(g), newRetentionRemoveCommand(g))
	c.AddCommand(retentionListing.listCommand(g, "", "List retention rules", "cairn volume retention list"))
	c.AddCommand(retentionListing.showCommand(g, "NAME", "Show a retention rule", "cairn volume retention show important"))
	return c
}

func newRetentionAddCommand(g *global) *cobra.Command {
	var x client.RetentionRule
	var tag string
	c := &cobra.Command{
		Use: "create NAME --days N", Short: "Create a rule that keeps deleted volumes and snapshots in the recycle bin",
		Long: `Create a rule that keeps volumes and snapshots in the recycle bin when they are
deleted, so that "cairn volume restore" can recover them. The rule applies to future
deletions. If several rules or "cairn volume delete --keep" apply, the longest
period wins.`,
		Example: "  cairn volume retention create important --tag important=yes --days 30", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			if tag != "" {
				var ok bool
				if x.TagKey, x.TagValue, ok = strings.Cut(tag, "="); !ok {
					return usagef("--tag %q is not KEY=VALUE", tag)
				}
			}
			x.Name = args[0]
			api, err := g.client()
			if err != nil {
				return err
			}
			if _, err := api.CreateRetentionRule(c.Context(), x); err != nil {
				return err
			}
			return g.resultf(x, "added retention rule %s", x.Name)
		},
	}
	c.Flags().StringVar(&tag, "tag", "", "apply only to resources with this tag, KEY=VALUE (default all)")
	c.Flags().Uint32Var(&x.Days, "days", 0, "retention period in days, 1 to 3650 (required)")
	return c
}

var retentionListing = listing[client.RetentionRule]{
	fetch: func(q query) ([]client.RetentionRule, error) { return q.api.ListRetentionRules(q.ctx) },
	names: func(x *client.RetentionRule) []string { return []string{x.Name} },
	heads: "RULE\tAPPLIES TO\tDAYS",
	row: func(x *client.RetentionRule) string {
		of := "all"
		if x.TagKey != "" {
			of = x.TagKey + "=" + x.TagValue
		}
		return fmt.Sprintf("%s\t%s\t%d", x.Name, plain(of), x.Days)
	},
}

func newRetentionRemoveCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "delete NAME", Short: "Delete a rule; items in the recycle bin keep their expiry", Example: "  cairn volume retention delete important", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.remove("retention rule "+args[0], func(api *cluster) error { return api.DeleteRetentionRule(c.Context(), args[0]) })
		},
	}
}
