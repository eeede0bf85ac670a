package config

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBootstrapAndItsFormerName(t *testing.T) {
	for name, tc := range map[string]struct {
		file  string
		env   []string
		flags map[string]string
		want  bool
	}{
		"unset":                      {},
		"file":                       {file: "bootstrap: true", want: true},
		"file, former":               {file: "found: true", want: true},
		"environment":                {env: []string{"CAIRN_BOOTSTRAP=true"}, want: true},
		"environment, former":        {env: []string{"CAIRN_FOUND=true"}, want: true},
		"flag":                       {flags: map[string]string{"bootstrap": "true"}, want: true},
		"flag, former":               {flags: map[string]string{"found": "true"}, want: true},
		"both in the file":           {file: "bootstrap: false\nfound: true"},
		"both in the environment":    {env: []string{"CAIRN_BOOTSTRAP=false", "CAIRN_FOUND=true"}},
		"former variable beats file": {file: "bootstrap: true", env: []string{"CAIRN_FOUND=false"}},
		"flag beats former key":      {file: "found: true", flags: map[string]string{"bootstrap": "false"}},
	} {
		cfg, err := Load(Source{File: write(t, base+tc.file), Env: tc.env, Flags: tc.flags})
		require.NoError(t, err, name)
		require.Equal(t, tc.want, cfg.Found, name)
	}
}
