package cli

import "github.com/spf13/pflag"

// keepOldFlag registers old as a hidden spelling of the flag name, so that
// scripts written for an earlier release keep working. Both set the same value.
func keepOldFlag(flags *pflag.FlagSet, name, old string) {
	alias := *flags.Lookup(name)
	alias.Name, alias.Shorthand, alias.Hidden = old, "", true
	flags.AddFlag(&alias)
}
