package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// plainValue hides the IsBoolFlag method of a flag's value.
type plainValue struct{ pflag.Value }

// shortenBoolFlags makes help show "--json" where pflag would show "--json[=true|false]".
func shortenBoolFlags(root *cobra.Command) {
	shorten := func(f *pflag.Flag) {
		if f.Value.Type() == "bool" {
			f.Value = plainValue{f.Value}
		}
	}
	usage := root.UsageFunc()
	root.SetUsageFunc(func(c *cobra.Command) error {
		c.LocalFlags().VisitAll(shorten)
		c.InheritedFlags().VisitAll(shorten)
		return usage(c)
	})
}
