package raftgroup

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// A node has deleted its replica, whose mark lies far beyond the log that a recovery goes on from.
func TestDeletedReplicaRejoinsAShorterLog(t *testing.T) {
	for name, shift := range map[string]int{"earlier term": -1, "same term": 0, "later term": 1} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 3)
				defer c.close()
				c.startAll()
				s := NewSession(1)
				c.add1(s, "a")
				c.converge()
				term := uint64(int(c.leader().g.raft.CurrentTerm()) + shift)

				n := c.add(4, 1)
				c.startHost(n)
				n.marks.update(testGroup, func(m *mark) { *m = mark{index: 1 << 30, term: term, current: term} })
				c.stop(n)
				c.start(n, nil)
				require.True(t, n.g.Stats().Muted)

				for range 30 {
					_, _ = c.leader().g.Reconcile(t.Context(), wanted(c.founders(), 0)) // a later term deposes the leader
					time.Sleep(5 * c.hb)
				}
				require.False(t, n.g.Stats().Muted)
				require.Equal(t, c.founders(), c.leader().g.Members())
				require.EqualValues(t, 2, c.add1(s, "a"))
				c.converge()
				c.crash(n)
				c.start(n, nil)
				require.False(t, n.g.Stats().Muted)
			})
		})
	}
}
