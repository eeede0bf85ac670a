package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// The nodes share one key file, and each reads it when it starts.
func TestRootKeyDiffers(t *testing.T) {
	keyFile, ctx := filepath.Join(t.TempDir(), "root.key"), t.Context()
	right, other := fmt.Sprintf("%x\n", random(1, 32)), fmt.Sprintf("%x\n", random(2, 32))
	setKeys := func(keys string) { require.NoError(t, os.WriteFile(keyFile, []byte(keys), 0o600)) }
	setKeys(right)
	c := startCluster(t, testproc.Options{Zones: 3, Nodes: 1, Settings: []string{"encryption: {key_file: " + keyFile + "}"}})
	newSDK(t, c, "a1").createBucket(t, "wrapped")

	odd := c.Node("c1")
	require.NoError(t, odd.Stop())
	setKeys(other)
	require.NoError(t, odd.Start())
	reason, err := odd.WaitRejected(ctx)
	require.NoError(t, err)
	log, err := os.ReadFile(odd.Log)
	require.NoError(t, err)
	require.Contains(t, string(log), "does not have the root key", reason)

	// With the same wrong key all nodes start, and the cluster says what it lacks.
	require.NoError(t, c.Node("a1").Stop())
	require.NoError(t, c.Node("b1").Stop())
	require.NoError(t, c.StartAll(ctx))
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		status, err := odd.Cairn(ctx, "status", "--json")
		require.NoError(t, err)
		require.Contains(t, string(status), "root-key-missing")
	}, time.Minute, 200*time.Millisecond)
	_, err = odd.Cairn(ctx, "doctor")
	require.Error(t, err)
	_, err = odd.Cairn(ctx, "bucket", "key", "rotate", "wrapped")
	require.Error(t, err)
}
