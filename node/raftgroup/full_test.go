package raftgroup

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

func (n *testNode) setFree(mib uint64) {
	n.mem.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: mib << 20, TotalBytes: 1 << 30})
	n.space.check()
}

// A leader with a full disk hands over, with a command or without, and is passed over
// when others do.
func TestFullLeaderHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.startAll()
		s, full := NewSession(1), c.leader()
		full.setFree(30)
		require.EqualValues(t, 1, c.add1(s, "a"))
		for _, to := range []placement.NodeID{0, 0, 0, full.id} {
			time.Sleep(3 * c.hb)
			require.NoError(t, c.leader(full).g.TransferLeadership(t.Context(), to))
			time.Sleep(3 * c.hb)
			require.False(t, full.g.IsLeader())
		}
		full.setFree(1000)
		idle := c.leader()
		idle.setFree(30)
		c.leader(idle)
	})
}

// Without a majority that has room, the leader stays and refuses, full or not.
func TestFullMajorityKeepsItsLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.startAll()
		leader := c.leader()
		term := leader.g.Stats().Term
		for _, n := range c.nodes {
			n.setFree(30)
		}
		refuses := func() {
			time.Sleep(2 * tendInterval)
			_, err := c.do(Command{Data: []byte("add a")})
			require.Equal(t, store.KindNoSpace, store.KindOf(err))
			require.Equal(t, term, leader.g.Stats().Term)
		}
		refuses()
		for _, n := range c.nodes {
			n.setFree(1000)
			refuses()
			n.setFree(30)
			refuses()
		}
	})
}

// A full follower completes a majority, unless the voter that is down was full too.
func TestFullFollowerBesideOneThatIsDown(t *testing.T) {
	for _, wasFull := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 3)
			defer c.close()
			c.startAll()
			leader := c.leader()
			var followers []*testNode
			for _, n := range c.nodes {
				if n != leader {
					followers = append(followers, n)
				}
			}
			followers[0].setFree(30)
			if wasFull {
				followers[1].setFree(30)
			}
			time.Sleep(2 * tendInterval)
			c.stop(followers[1])
			time.Sleep(2 * tendInterval)
			_, err := c.do(Command{Data: []byte("add a")})
			require.Equal(t, wasFull, leader.g.OutOfRoom())
			if wasFull {
				require.Equal(t, store.KindNoSpace, store.KindOf(err))
			} else {
				require.NoError(t, err)
			}
		})
	}
}
