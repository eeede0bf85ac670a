package cli

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
)

func TestNBDIsClosedOnlyInNewInstallations(t *testing.T) {
	create := func(dir, name string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("x"), 0o600))
		return dir
	}
	save := func(dir string, id node.Identity) string {
		id.ClusterKey = make([]byte, 32)
		require.NoError(t, id.Save(dir))
		return dir
	}
	justRestored := false
	closed := func(dir, shared string) bool {
		o := serverOptions{tokenDir: shared, flags: map[string]string{"dir": dir, "nbd_tls_if_new": "true"}}
		cfg, err := o.load(io.Discard)
		require.NoError(t, err)
		require.NoError(t, o.applyNBDDefault(t.Context(), cfg, justRestored))
		return cfg.NBDTLS.Auto
	}

	single := t.TempDir()
	require.True(t, closed(single, ""))
	require.True(t, closed(save(single, node.Identity{}), ""), "after a restart")
	require.False(t, closed(save(t.TempDir(), node.Identity{}), ""), "a node of an earlier release")

	first := t.TempDir()
	shared := t.TempDir()
	require.True(t, closed(first, shared))
	save(first, node.Identity{})
	require.True(t, closed(t.TempDir(), create(shared, "a1"+tokenSuffix)), "a node that joins later")
	shared = t.TempDir()
	require.True(t, closed(first, shared), "the token directory was lost")
	require.True(t, closed(t.TempDir(), create(shared, "a1"+tokenSuffix)))

	shared = t.TempDir()
	require.False(t, closed(save(t.TempDir(), node.Identity{}), shared), "a cluster from before token directories")
	require.False(t, closed(t.TempDir(), create(shared, "a1"+tokenSuffix)), "a new node of an older cluster")

	for _, restored := range []node.Identity{{MirrorRestores: 1, ClusterVersion: 4}, {Era: 1, NewDir: true, ClusterVersion: 3}, {Era: 1, ClusterVersion: 4}} {
		require.True(t, closed(save(t.TempDir(), restored), ""), "a restore lost the marker: %+v", restored)
		require.False(t, closed(save(t.TempDir(), restored), shared), "a restored node of an older cluster: %+v", restored)
	}
	older := save(t.TempDir(), node.Identity{MirrorRestores: 1, ClusterVersion: 3})
	require.False(t, closed(older, ""), "an earlier release restored it")
	require.NoError(t, os.Remove(filepath.Join(older, "node.json")))
	require.False(t, closed(save(older, node.Identity{MirrorRestores: 1, ClusterVersion: 4}), ""), "after its upgrade was finalized")
	justRestored = true
	require.True(t, closed(save(t.TempDir(), node.Identity{MirrorRestores: 1, ClusterVersion: 3}), ""), "restored by this start")
}
