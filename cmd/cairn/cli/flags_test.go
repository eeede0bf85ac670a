package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
)

func findCommand(t *testing.T, path string) *cobra.Command {
	t.Helper()
	c, rest, err := newRootCommand(&global{}).Find(strings.Fields(path))
	require.NoError(t, err)
	require.Empty(t, rest, "cairn %s is not a command", path)
	return c
}

// Both spellings of a renamed flag set the same value, and the help shows only
// the new one.
func TestOldFlagNames(t *testing.T) {
	for _, f := range []struct{ command, name, old, value string }{
		{"chaos", "heal-timeout", "patience", "4m0s"},
		{"restore", "generation", "era", "7"},
		{"simulate", "utilization", "fill", "0.25"},
		{"fs create", "account", "user", "alice"},
	} {
		for _, spelling := range []string{f.name, f.old} {
			c := findCommand(t, f.command)
			require.NoError(t, c.ParseFlags([]string{"--" + spelling, f.value}))
			require.Equal(t, f.value, c.Flag(f.name).Value.String(), "cairn %s --%s", f.command, spelling)
			require.Contains(t, c.UsageString(), "--"+f.name)
			require.NotContains(t, c.UsageString(), "--"+f.old)
		}
	}
}

func TestOldCommandNames(t *testing.T) {
	for old, name := range map[string]string{"scrub pace": "scrub throttle", "iam user add": "account add"} {
		require.Equal(t, findCommand(t, name).Short, findCommand(t, old).Short)
	}
}
