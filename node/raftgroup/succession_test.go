package raftgroup

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
)

// No follower's own timer expires before a heartbeat timeout, so these elections are early ones.
func TestCrashedLeaderIsReplacedEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 6)
		defer c.close()
		c.hb = time.Second
		c.startAll()
		s := NewSession(1)
		for i := range uint64(12) {
			require.Equal(t, i+1, c.add1(s, "k"))
			old := c.leader()
			term, began := old.g.raft.CurrentTerm(), time.Now()
			c.crash(old)
			next := c.leader(old)
			require.Less(t, time.Since(began), c.hb*2/3)
			require.Equal(t, term+1, next.g.raft.CurrentTerm(), "the vote was split")
			c.start(old, nil)
			time.Sleep(3 * c.hb)
		}
	})
}

func TestFollowerThatIsCutOffStartsNoEarlyElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 6)
		defer c.close()
		c.startAll()
		leader := c.leader()
		term := leader.g.raft.CurrentTerm()
		for _, n := range c.nodes {
			if n == leader {
				continue
			}
			require.Empty(t, n.g.surveyBy(t.Context(), rpc.RaftVacancy, n.g.otherVoters()), "a voter finds a live leader gone")
			link := [2]placement.NodeID{leader.id, n.id}
			c.cut.Store(link, struct{}{})
			time.Sleep(5 * c.hb)
			c.cut.Delete(link)
			time.Sleep(5 * c.hb)
		}
		require.True(t, leader.g.IsLeader())
		require.Equal(t, term, leader.g.raft.CurrentTerm())
	})
}
