package cli

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNBDIsClosedOnlyInNewInstallations(t *testing.T) {
	create := func(dir, name string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("x"), 0o600))
		return dir
	}
	closed := func(dir, shared string) bool {
		o := serverOptions{tokenDir: shared, flags: map[string]string{"dir": dir, "nbd_tls_if_new": "true"}}
		cfg, err := o.load(io.Discard)
		require.NoError(t, err)
		require.NoError(t, o.applyNBDDefault(t.Context(), cfg))
		return cfg.NBDTLS.Auto
	}

	single := t.TempDir()
	require.True(t, closed(single, ""))
	require.True(t, closed(create(single, "node.json"), ""), "after a restart")
	require.False(t, closed(create(t.TempDir(), "node.json"), ""), "a node of an earlier release")

	first := t.TempDir()
	shared := t.TempDir()
	require.True(t, closed(first, shared))
	create(first, "node.json")
	require.True(t, closed(t.TempDir(), create(shared, "a1"+tokenSuffix)), "a node that joins later")
	shared = t.TempDir()
	require.True(t, closed(first, shared), "the token directory was lost")
	require.True(t, closed(t.TempDir(), create(shared, "a1"+tokenSuffix)))

	shared = t.TempDir()
	require.False(t, closed(create(t.TempDir(), "node.json"), shared), "a cluster from before token directories")
	require.False(t, closed(t.TempDir(), create(shared, "a1"+tokenSuffix)), "a new node of an older cluster")
}
