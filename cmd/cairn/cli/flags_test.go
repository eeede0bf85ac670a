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

func TestOldNamesAreRejectedWithTheCurrentName(t *testing.T) {
	for line, current := range map[string]string{
		"server --found":              "--bootstrap",
		"server --found=false":        "--bootstrap",
		"restore backup --era 7":      "--generation",
		"chaos dir --patience 4m":     "--heal-timeout",
		"simulate --fill 0.25":        "--utilization",
		"fs create home --user alice": "--account",
		"fs import home --user alice": "--account",
		"target list --user alice":    "--account",
		"scrub pace":                  "cairn scrub throttle",
		"scrub pace 1 --json":         "cairn scrub throttle",
		"iam user":                    "cairn account",
		"iam user quota a --bytes 1G": "cairn account",
	} {
		var out strings.Builder
		code := Main(strings.Fields(line), nil, &out, &out)
		require.Equal(t, exitUsage, code, line)
		require.Contains(t, out.String(), "; use `"+current+"`", line)
	}
}

func TestOnlyAFlagOfTheCommandIsNamed(t *testing.T) {
	var out strings.Builder
	code := Main([]string{"version", "--found"}, nil, &out, &out)
	require.Equal(t, exitUsage, code)
	require.NotContains(t, out.String(), "--bootstrap")
}
