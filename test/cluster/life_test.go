package cluster

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/store"
)

// A node loses its metadata, which had an object that was acknowledged, and keeps its
// identity. With the one that had missed the object it would be a majority, and the
// object would be gone. It has no vote, and no life in common with its former self.
func TestLostLogDoesNotVote(t *testing.T) { inVirtualTime(t, testLostLogDoesNotVote) }

func testLostLogDoesNotVote(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: objects})
	row, err := c.Node("a1").Store().CreateName(context.Background(), store.Name{Kind: store.NameBucket, Name: "lost", Owner: "o"})
	require.NoError(t, err)
	ns := store.MakeNS(store.KindObject, row.ID)
	require.NoError(t, putAt(c, "a1", ns, "before", patience))
	id, former := c.Node("c1").ID(), c.Incarnation("c1")
	c.Stop("b1")
	require.NoError(t, putAt(c, "a1", ns, "behind", patience))
	c.Stop("a1")
	c.Stop("c1")
	c.WipeMeta("c1")
	c.Restart("b1")
	c.Restart("c1")
	select {
	case <-c.Node("b1").Ready():
		require.Fail(t, "one of three voters is no quorum")
	case <-time.After(2 * impatience):
	}

	c.Restart("a1")
	c.WaitReady()
	require.Equal(t, id, c.Node("c1").ID())
	require.NotEqual(t, former, c.Incarnation("c1"))
	require.Eventually(t, func() bool { return votesOnlyAs(c, "c1") }, patience, 50*time.Millisecond)
	c.Kill("a1")
	for _, key := range []string{"before", "behind"} {
		got, err := getAt(c, "c1", ns, key, patience)
		require.NoError(t, err)
		require.Equal(t, key, got)
	}
}

// The node that the cluster began with loses its metadata. It joins the others again
// and begins nothing.
func TestFounderBeginsOnce(t *testing.T) { inVirtualTime(t, testFounderBeginsOnce) }

func testFounderBeginsOnce(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: objects})
	row, err := c.Node("a1").Store().CreateName(context.Background(), store.Name{Kind: store.NameBucket, Name: "once", Owner: "o"})
	require.NoError(t, err)
	ns := store.MakeNS(store.KindObject, row.ID)
	require.NoError(t, putAt(c, "a1", ns, "before", patience))
	c.Kill("a1")
	c.WipeMeta("a1")
	for range 2 { // also when it is started again
		c.Restart("a1")
		c.WaitReady()
		require.Eventually(t, func() bool { return votesOnlyAs(c, "a1") }, patience, 50*time.Millisecond)
		got, err := getAt(c, "a1", ns, "before", patience)
		require.NoError(t, err)
		require.Equal(t, "before", got)
		c.Kill("a1")
	}
}
