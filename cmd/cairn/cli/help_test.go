package cli

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// visibleCommands returns c and every command below it that the help lists.
// Help topics, which cannot be run, are omitted.
func visibleCommands(c *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{c}
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			all = append(all, visibleCommands(sub)...)
		}
	}
	return all
}

// visibleFlags returns the flags that c itself defines and shows in its help.
func visibleFlags(c *cobra.Command) (flags []*pflag.Flag) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			flags = append(flags, f)
		}
	})
	return flags
}

// printsDefault reports whether pflag appends the default to the usage of f.
func printsDefault(f *pflag.Flag) bool {
	return !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue)
}

// Every command has a summary, an example and --json, and every example uses
// only commands and flags that exist.
func TestHelp(t *testing.T) {
	for _, c := range visibleCommands(newRootCommand(&global{})) {
		path := c.CommandPath()
		assert.Regexp(t, `^[A-Z].*[^.]$`, c.Short, "the summary of %s", path)
		assert.Contains(t, c.Example, path, "the example of %s", path)

		var out, errw strings.Builder
		code := Main(append(strings.Fields(path)[1:], "--help"), strings.NewReader(""), &out, &errw)
		require.Zero(t, code, path)
		assert.Contains(t, out.String(), "Examples:\n"+c.Example)
		assert.Regexp(t, `(?m)^ +--json `, out.String(), path)
		assert.NotContains(t, out.String(), "[=true|false]", path)
		assert.Empty(t, errw.String())

		for _, m := range regexp.MustCompile(`cairn ([a-z][^|&)'"\n]*)`).FindAllStringSubmatch(c.Example, -1) {
			args, _, _ := strings.Cut(m[1], " -- ")
			used, rest, err := newRootCommand(&global{}).Find(strings.Fields(args))
			require.NoError(t, err, m[0])
			assert.NoError(t, used.ParseFlags(rest), m[0])
		}
	}
}

// Every flag says what it means. Every flag that takes a value also states its
// default, or that it is required.
func TestFlagUsage(t *testing.T) {
	for _, c := range visibleCommands(newRootCommand(&global{})) {
		for _, f := range visibleFlags(c) {
			name := c.CommandPath() + " --" + f.Name
			assert.Contains(t, f.Usage, " ", "%s needs a description", name)
			assert.NotRegexp(t, `^setting `, f.Usage, "%s only names a setting", name)
			if f.Value.Type() != "bool" && !printsDefault(f) {
				assert.Regexp(t, `\((default|required)\b`, f.Usage, "%s does not state its default", name)
			}
		}
	}
}
