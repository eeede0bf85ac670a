package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryDurationFlagTakesDays(t *testing.T) {
	seen := 0
	for _, c := range visibleCommands(newRootCommand(&global{})) {
		for _, f := range visibleFlags(c) {
			if _, setting := f.Value.(*settingFlag); setting || f.Value.Type() != "duration" {
				continue
			}
			seen++
			require.NoError(t, f.Value.Set("2 Days"), "%s --%s", c.CommandPath(), f.Name)
			require.Equal(t, "48h0m0s", f.Value.String())
			require.ErrorContains(t, f.Value.Set("600"), "needs a unit")
		}
	}
	require.Greater(t, seen, 10)
	require.NoError(t, findCommand(t, "durability").ParseFlags([]string{"--scrub", "14d"}))
}

func TestVolumeSizes(t *testing.T) {
	for text, want := range map[string]uint32{
		"10": 10, "10G": 10, "10GB": 10, "10gib": 10, "10 GiB": 10, "1.5T": 1536, "500MiB": 1, "1025m": 2, "10737418240": 10,
	} {
		got, err := parseSize(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"0", "0G", "-1", "ten", "5E"} {
		_, err := parseSize(text)
		require.Equal(t, exitUsage, exitCode(err), text)
	}
}
