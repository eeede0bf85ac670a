package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRemovedSettingsNameTheStep(t *testing.T) {
	check := func(text string, env ...string) string {
		file := filepath.Join(t.TempDir(), "node.yaml")
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		_, problems := Check(Source{File: file, Env: env})
		messages := ""
		for _, p := range problems {
			messages += p.Message + "\n"
		}
		return messages
	}
	require.Contains(t, check("found: true"), `rename it to "bootstrap"`)
	require.Contains(t, check("", "CAIRN_FOUND=true"), `rename it to "CAIRN_BOOTSTRAP"`)
	require.Contains(t, check("admin_http: allow"), "clients on other hosts to https")
	require.NotContains(t, check("admin_http: deny"), "admin_http")
}
