package cluster

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/store"
)

// c1 loses its vote to c2 while it is down, so its log lacks the new keys. Then it alone survives.
func TestRecoveryFromAFormerVoterKeepsReplicatedKeys(t *testing.T) {
	inVirtualTime(t, testRecoveryFromAFormerVoterKeepsReplicatedKeys)
}

func testRecoveryFromAFormerVoterKeepsReplicatedKeys(t *testing.T) {
	l := startLossDrill(t, testcluster.Options{DownOut: 2 * time.Second})
	ctx := t.Context()
	l.Grow("c", 2)
	l.WaitReady()
	names := []store.Name{l.create("a1", store.NameBucket, "bucket"), l.create("a1", store.NameKey, "key")}
	l.fallBehind()
	awaitVoters(t, l.Cluster, "a1", "a1", "b1", "c2")
	for _, n := range names {
		l.update("a1", n, "rewrapped")
	}
	require.Error(t, l.Node("a1").Root().WaitReplicated(ctx), "c1 may return with its old log")

	l.Restart("c1")
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		require.NoError(collect, l.Node("a1").Root().WaitReplicated(ctx))
	}, patience, 100*time.Millisecond)

	l.Stop("c1")
	l.Kill("c2")
	l.loseMajority()
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		_, err := l.Node("c1").Recovery().Recover(ctx, recovery.Request{Lost: []string{"a1", "b1", "c2"}, AcceptLoss: true})
		require.NoError(collect, err)
	}, 2*patience, 100*time.Millisecond)
	for _, n := range names {
		now, _ := l.Node("c1").Root().View().Name(n.Kind, n.Name)
		require.Equal(t, "rewrapped", string(now.Attrs), n.Name)
	}
}

// c1 loses its votes to c2, deletes its metadata replicas, and later gets the votes back.
func TestFormerVoterDeletesItsReplicasAndCanVoteAgain(t *testing.T) {
	inVirtualTime(t, testFormerVoterDeletesItsReplicasAndCanVoteAgain)
}

func testFormerVoterDeletesItsReplicasAndCanVoteAgain(t *testing.T) {
	var age atomic.Int64
	l := startLossDrill(t, testcluster.Options{DownOut: 2 * time.Second, Equip: func(_ string, o *node.Options) {
		o.FormerReplicaAge = time.Duration(age.Load())
	}})
	ctx := t.Context()
	l.Grow("c", 2)
	l.WaitReady()
	l.fallBehind()
	awaitVoters(t, l.Cluster, "a1", "a1", "b1", "c2")
	require.Error(t, l.Node("a1").WaitIrreversible(ctx), "c1 is down")

	l.Restart("c1")
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		require.ErrorContains(collect, l.Node("a1").WaitIrreversible(ctx), "on c1 is behind")
	}, 2*patience, 100*time.Millisecond)

	age.Store(int64(500 * time.Millisecond))
	l.Stop("c1")
	l.Restart("c1")
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		require.Len(collect, l.Node("c1").Groups(), 1, "only that of the root group stays")
		require.NoError(collect, l.Node("a1").WaitIrreversible(ctx))
	}, 2*patience, 100*time.Millisecond)

	l.Stop("c2")
	awaitVoters(t, l.Cluster, "a1", "a1", "b1", "c1")
	require.Eventually(t, func() bool {
		return !slices.ContainsFunc(l.Node("c1").Groups(), func(g *raftgroup.Group) bool { return g.Stats().Muted })
	}, patience, 100*time.Millisecond)
}
