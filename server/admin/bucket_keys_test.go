package admin_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/server"
)

// withNodeDown returns a client of a cluster that has the bucket photos, and has lost c1.
func withNodeDown(t *testing.T, rootKeys ...rootkey.Key) *client.Client {
	cluster, info := startCluster(t, local.Layout{Zones: 3, Nodes: 1}, func(c *server.Config) { c.RootKeys = rootKeys })
	c := must(client.New(client.Config{Address: info.URL, Token: info.Token}))(t)
	require.NoError(t, c.CreateBucket(t.Context(), client.CreateBucketRequest{Name: "photos"}))
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		keys, err := c.RewrapKeys(t.Context())
		require.NoError(collect, err)
		require.Empty(collect, keys[0].Warning)
	}, time.Minute, 100*time.Millisecond)
	require.NoError(t, cluster.Kill("c1"))
	return c
}

func TestRewrapFailsWhileARecoveryCouldNeedAnOldRootKey(t *testing.T) {
	ring := must(rootkey.Parse(strings.Repeat("01", 32) + "\n" + strings.Repeat("02", 32)))(t)
	c := withNodeDown(t, ring...)
	ctx := t.Context()
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		_, err := c.RewrapKeys(ctx)
		require.ErrorContains(t, err, "keep the old root keys")
		require.ErrorContains(t, err, "c1 is down or behind")
	}, time.Minute, 100*time.Millisecond)
}

func TestKeyChangesThatCostNoDataSucceedWithAWarning(t *testing.T) {
	c := withNodeDown(t)
	ctx := t.Context()
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		keys, err := c.RewrapKeys(ctx)
		require.NoError(t, err)
		require.Regexp(t, "could undo the rewrap.*c1 is down or behind", keys[0].Warning)
	}, time.Minute, 100*time.Millisecond)
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		key, err := c.EraseBucketKey(ctx, "photos")
		require.NoError(t, err)
		require.NotZero(t, key.Erased)
		require.Regexp(t, "could bring the erased key back.*c1 is down or behind", key.Warning)
	}, time.Minute, 100*time.Millisecond)
}
