package raftgroup

import (
	"context"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func (c *cluster) voters() (all []Member) {
	for _, n := range c.nodes {
		all = append(all, n.member(true))
	}
	return all
}

// A list that names a former incarnation of the leader is old, so the leader changes nothing by it.
func TestReconcileIgnoresAListOlderThanTheLeader(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		old := slices.Clone(c.voters())
		for i := range old {
			old[i].Incarnation[15]++
		}
		p, err := c.leader().g.Reconcile(context.Background(), wanted(old, 0))
		require.NoError(t, err)
		require.Equal(t, Waiting, p)
		require.ElementsMatch(t, c.voters(), c.leader().g.Members())
	})
}

func TestReconcileRemovesAFormerIncarnationOfTheLeader(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		g, former := c.leader().g, c.leader().member(false)
		former.Incarnation[15]++
		require.NoError(t, g.AddLearner(context.Background(), former))
		_, err := g.Reconcile(context.Background(), wanted(c.voters(), 0))
		require.NoError(t, err)
		require.ElementsMatch(t, c.voters(), g.Members())
	})
}
