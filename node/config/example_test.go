package config_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
)

// The example that users copy is a valid configuration.
func TestExampleLoads(t *testing.T) {
	example := filepath.Join("..", "..", "deploy", "node.example.yaml")
	cfg, err := config.Load(config.Source{File: example})
	require.NoError(t, err)
	require.Equal(t, "/var/lib/cairn", cfg.Dir)
	require.True(t, cfg.NBDTLS.Auto, "a new installation must not serve volumes to every local user")

	// So is every setting that it has commented out.
	text, err := os.ReadFile(example)
	require.NoError(t, err)
	full := filepath.Join(t.TempDir(), "node.yaml")
	require.NoError(t, os.WriteFile(full, regexp.MustCompile(`(?m)^# (\w+:\s|  )`).ReplaceAll(text, []byte("$1")), 0o600))
	cfg, err = config.Load(config.Source{File: full})
	require.NoError(t, err)
	require.Equal(t, "a1", cfg.Name)
	require.Equal(t, 3, cfg.Expect)
	require.Len(t, cfg.Disks, 2)
	require.Equal(t, []string{"s3"}, cfg.AcknowledgeNoTLS)
	require.Equal(t, 10*time.Minute, cfg.DownOut)
}
