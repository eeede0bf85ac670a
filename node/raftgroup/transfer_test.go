package raftgroup

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestFailedTransfersLeaveTheLeaderWritable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.startAll()
		s := NewSession(1)
		c.add1(s, "a")
		leader := c.leader()
		away, other := c.followers(leader)
		c.partition(away, true)
		for range 3 {
			c.add1(s, "a")
			time.Sleep(time.Minute) // replication to the follower is stuck in its retries
			require.True(t, store.Is(leader.g.TransferLeadership(t.Context(), away.id), store.KindTimeout))
			_, err := leader.g.Propose(t.Context(), Command{Data: []byte("add b")})
			require.NoError(t, err)
		}

		require.NoError(t, leader.g.TransferLeadership(t.Context(), other.id))
		require.Equal(t, other, c.leader(leader))
		require.NoError(t, other.g.TransferLeadership(t.Context(), leader.id))
		require.Equal(t, leader, c.leader(other))
		_, err := leader.g.Propose(t.Context(), Command{Data: []byte("add b")})
		require.NoError(t, err)
	})
}

func TestTransfersUnderLoadNeedOneElectionEach(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.startAll()
		c.add1(NewSession(1), "a")
		ctx, cancel := context.WithCancel(t.Context())
		var load sync.WaitGroup
		defer load.Wait()
		defer cancel()
		for _, n := range c.nodes {
			load.Go(func() {
				for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
					_, _ = n.g.Propose(ctx, Command{Data: []byte("add load")})
				}
			})
		}
		for range 20 {
			leader := c.leader()
			term := leader.g.raft.CurrentTerm()
			next, _ := c.followers(leader)
			require.NoError(t, leader.g.TransferLeadership(ctx, next.id))
			require.Equal(t, next, c.leader(leader))
			require.Equal(t, term+1, next.g.raft.CurrentTerm())
		}
	})
}

func TestALateTransferRequestStartsNoElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.startAll()
		c.add1(NewSession(1), "a")
		c.converge()
		leader := c.leader()
		term := leader.g.raft.CurrentTerm()
		former, follower := c.followers(leader)
		for _, to := range []*testNode{leader, follower} {
			require.Error(t, former.g.trans.TimeoutNow(to.g.self.serverID(), "", nil, nil))
		}
		time.Sleep(10 * c.hb)
		require.True(t, leader.g.leadsIn(term))
	})
}
