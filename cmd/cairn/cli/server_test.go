package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
)

// Somebody leaves --found in the command line of the first node.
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
