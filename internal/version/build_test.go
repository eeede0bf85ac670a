package version

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBuildNamesTheRevision(t *testing.T) {
	require.Regexp(t, `^\d+\.\d+\.\d+$`, Release)
	checkout := []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef"}, {Key: "vcs.modified", Value: "true"}}
	for want, info := range map[string]*debug.BuildInfo{
		"":                    {Main: debug.Module{Version: "v" + Release}},
		"+0123456789ab":       {Main: debug.Module{Version: "v0.0.0-20260101000000-0123456789ab"}},
		"+0123456789ab.dirty": {Main: debug.Module{Version: "(devel)"}, Settings: checkout},
	} {
		require.Equal(t, Release+want, buildOf(info, true))
	}
	require.Equal(t, Release, buildOf(nil, false))
}

func TestCheckNamesTheReleaseToUse(t *testing.T) {
	r := Range{Min: 3, Max: 4}
	require.NoError(t, r.Check("1.0.0", 3, ""))
	require.NoError(t, r.Check("1.0.0", 4, ""))
	require.ErrorContains(t, r.Check("1.0.0", 5, "1.1.0"), "install cairn 1.1.0 or later")
	require.ErrorContains(t, r.Check("1.0.0", 2, ""), "stop all nodes, install cairn 1.0.0 on each")
}

func TestSupportedBuilds(t *testing.T) {
	for _, build := range []string{Previous, Release, Build, "0.3.0+0123456789ab.dirty", "0.10.0", "1.0.0"} {
		require.True(t, Supported(build), build)
	}
	for _, build := range []string{"", "dev", "d3c8829", "123456789012", "0.2.0", "0.2.0+d528cad70000"} {
		require.False(t, Supported(build), build)
	}
}
