package cli

import (
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
)

func TestBootstrapFlag(t *testing.T) {
	for flag, want := range map[string]bool{"--bootstrap": true, "--bootstrap=false": false} {
		o, c := serverOptions{flags: map[string]string{}}, &cobra.Command{}
		o.bind(c)
		require.NoError(t, c.ParseFlags([]string{flag, "--name=a1", "--zone=a", "--dir=d", "--advertise=127.0.0.1:7400"}))
		cfg, err := config.Load(config.Source{Flags: o.flags})
		require.NoError(t, err)
		require.Equal(t, want, cfg.Found, flag)
		require.Contains(t, c.Flags().FlagUsages(), "--bootstrap")
	}
}

// Somebody leaves --bootstrap in the command line of the first node.
func TestFoundLeavesANodeAlone(t *testing.T) {
	cfg := &config.Config{Name: "a1", Zone: "a", Dir: t.TempDir(), Found: true}
	require.NoError(t, node.Found(cfg))
	before, err := node.LoadIdentity(cfg.Dir)
	require.NoError(t, err)
	founded, err := foundIfAsked(t.Context(), cfg)
	require.NoError(t, err)
	require.False(t, founded)
	after, err := node.LoadIdentity(cfg.Dir)
	require.NoError(t, err)
	require.Equal(t, before, after)
}
