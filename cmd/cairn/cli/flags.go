package cli

import "github.com/spf13/pflag"

// keepOldFlag registers old as a hidden spelling of the flag name, so that
// scripts written for an earlier release keep working. Both set the same value.
func keepOldFlag(flags *pflag.FlagSet, name, old string) {
	alias := *flags.Lookup(name)
	alias.Name = old
	alias.Shorthand = ""
	alias.Hidden = true
	flags.AddFlag(&alias)
}
