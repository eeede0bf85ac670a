package admin_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/local"
)

func TestRewrapFailsWhileARecoveryCouldUndoIt(t *testing.T) {
	cluster, info := startCluster(t, local.Layout{Zones: 3, Nodes: 1})
	c := must(client.New(client.Config{Address: info.URL, Token: info.Token}))(t)
	ctx := t.Context()
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		_, err := c.RewrapKeys(ctx)
		require.NoError(t, err)
	}, time.Minute, 100*time.Millisecond)

	require.NoError(t, c.CreateBucket(ctx, client.CreateBucketRequest{Name: "photos"}))
	require.NoError(t, cluster.Kill("c1"))
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		_, err := c.RewrapKeys(ctx)
		require.ErrorContains(t, err, "keep the old root keys")
		require.ErrorContains(t, err, "c1 is down or behind")
	}, time.Minute, 100*time.Millisecond)
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		_, err := c.EraseBucketKey(ctx, "photos")
		require.ErrorContains(t, err, "the key is erased, but a recovery could bring it back")
	}, time.Minute, 100*time.Millisecond)
}
