package node

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVersionOf(t *testing.T) {
	build := func(module, revision, modified string) *debug.BuildInfo {
		info := &debug.BuildInfo{Main: debug.Module{Version: module}}
		if revision != "" {
			info.Settings = []debug.BuildSetting{{Key: "vcs.revision", Value: revision}, {Key: "vcs.modified", Value: modified}}
		}
		return info
	}
	const revision = "0123456789abcdef0123456789abcdef01234567"
	const pseudo = "v0.0.0-20200102030405-0123456789ab"
	for name, tc := range map[string]struct {
		info *debug.BuildInfo
		want string
	}{
		"installed from a branch": {build(pseudo, "", ""), pseudo},
		"module version wins":     {build("v1.2.3", revision, "false"), "v1.2.3"},
		"clean checkout":          {build("(devel)", revision, "false"), "0123456789ab"},
		"modified checkout":       {build("(devel)", revision, "true"), "0123456789ab-dirty"},
		"short revision":          {build("", "42", "false"), "42"},
		"no VCS information":      {build("(devel)", "", ""), "dev"},
		"no build information":    {nil, "dev"},
	} {
		require.Equal(t, tc.want, versionOf(tc.info), name)
	}
	require.NotEmpty(t, Version, "set at start-up when the linker did not set it")
}
